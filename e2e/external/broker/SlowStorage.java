import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/**
 * Remote storage in the broker's memory, for tests. The file that the setting "delays" names lists
 * milliseconds, separated by spaces, which reads of records take in turn.
 */
public final class SlowStorage implements RemoteStorageManager {
    private record Segment(byte[] records, Map<IndexType, byte[]> indexes) {}

    private final Map<RemoteLogSegmentId, Segment> segments = new ConcurrentHashMap<>();
    private final AtomicInteger turn = new AtomicInteger();
    private Path delays;

    @Override
    public void configure(Map<String, ?> settings) {
        delays = Path.of((String) settings.get("delays"));
    }

    @Override
    public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(RemoteLogSegmentMetadata metadata, LogSegmentData data)
            throws RemoteStorageException {
        ByteBuffer epochs = data.leaderEpochIndex().slice();
        Map<IndexType, byte[]> indexes = new EnumMap<>(IndexType.class);
        indexes.put(IndexType.LEADER_EPOCH, ByteBuffer.allocate(epochs.remaining()).put(epochs).array());
        indexes.put(IndexType.OFFSET, read(data.offsetIndex()));
        indexes.put(IndexType.TIMESTAMP, read(data.timeIndex()));
        indexes.put(IndexType.PRODUCER_SNAPSHOT, read(data.producerSnapshotIndex()));
        if (data.transactionIndex().isPresent()) {
            indexes.put(IndexType.TRANSACTION, read(data.transactionIndex().get()));
        }
        segments.put(metadata.remoteLogSegmentId(), new Segment(read(data.logSegment()), indexes));
        return Optional.empty();
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata metadata, int first) throws RemoteStorageException {
        return fetchLogSegment(metadata, first, metadata.segmentSizeInBytes() - 1);
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata metadata, int first, int last) throws RemoteStorageException {
        String[] millis = new String(read(delays)).split(" ");
        try {
            Thread.sleep(Long.parseLong(millis[turn.getAndIncrement() % millis.length]));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new RemoteStorageException("the read was cancelled", e);
        }
        return new ByteArrayInputStream(find(metadata).records(), first, last - first + 1);
    }

    @Override
    public InputStream fetchIndex(RemoteLogSegmentMetadata metadata, IndexType type) throws RemoteStorageException {
        byte[] index = find(metadata).indexes().get(type);
        if (index == null) {
            throw new RemoteResourceNotFoundException("the segment has no index of type " + type);
        }
        return new ByteArrayInputStream(index);
    }

    @Override
    public void deleteLogSegmentData(RemoteLogSegmentMetadata metadata) {
        segments.remove(metadata.remoteLogSegmentId());
    }

    @Override
    public void close() {}

    private Segment find(RemoteLogSegmentMetadata metadata) throws RemoteStorageException {
        Segment segment = segments.get(metadata.remoteLogSegmentId());
        if (segment == null) {
            throw new RemoteResourceNotFoundException("unknown segment " + metadata.remoteLogSegmentId());
        }
        return segment;
    }

    private static byte[] read(Path file) throws RemoteStorageException {
        try {
            return Files.readAllBytes(file);
        } catch (IOException e) {
            throw new RemoteStorageException("reading " + file, e);
        }
    }
}
