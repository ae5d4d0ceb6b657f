package counting

// PlacedByID names an entry of codecs.Progress.Described. The entry says that the plain ID of each row hashes to the
// row's partition, which is false if producers wrap their keys. A command about one delivery can then skip the other
// partitions. Releases up to 0.6.0 drop the entry, so it never outlives the processor that has checked the rows.
const PlacedByID = "placed-by-id"
