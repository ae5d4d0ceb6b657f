package counting

// PlacedByID names an entry of model.CheckpointRow.Described. The entry says that the plain ID of each row hashes to the
// row's partition, which is false if producers wrap their keys. A command about one delivery can then skip the other
// partitions.
const PlacedByID = "placed-by-id"
