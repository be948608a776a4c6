import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/**
 * A broker's remote storage in a directory. Its file "manner" has three numbers: the milliseconds
 * that each read of a segment takes, the share of reads that fail, and the share that take a second.
 */
public final class DirectoryStore implements RemoteStorageManager {
    private Path directory;

    @Override
    public void configure(Map<String, ?> configs) {
        directory = Path.of(configs.get("directory").toString());
    }

    private Path path(RemoteLogSegmentMetadata segment, Object part) {
        return directory.resolve(segment.remoteLogSegmentId().id() + "." + part);
    }

    @Override
    public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(
        RemoteLogSegmentMetadata segment, LogSegmentData data) throws RemoteStorageException {
        ByteBuffer epochs = data.leaderEpochIndex().duplicate();
        byte[] bytes = new byte[epochs.remaining()];
        epochs.get(bytes);
        try {
            Files.copy(data.logSegment(), path(segment, "log"));
            Files.copy(data.offsetIndex(), path(segment, IndexType.OFFSET));
            Files.copy(data.timeIndex(), path(segment, IndexType.TIMESTAMP));
            Files.copy(data.producerSnapshotIndex(), path(segment, IndexType.PRODUCER_SNAPSHOT));
            Files.write(path(segment, IndexType.LEADER_EPOCH), bytes);
            if (data.transactionIndex().isPresent())
                Files.copy(data.transactionIndex().get(), path(segment, IndexType.TRANSACTION));
        } catch (IOException e) {
            throw new RemoteStorageException(e);
        }
        return Optional.empty();
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start)
        throws RemoteStorageException {
        try {
            String[] manner = Files.readString(directory.resolve("manner")).split(" ");
            boolean isLate = Math.random() < Double.parseDouble(manner[2]);
            Thread.sleep(isLate ? 1000 : Long.parseLong(manner[0]));
            if (Math.random() < Double.parseDouble(manner[1]))
                throw new IOException("the store is down");
            return Channels.newInputStream(FileChannel.open(path(segment, "log")).position(start));
        } catch (IOException | InterruptedException e) {
            throw new RemoteStorageException(e);
        }
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start, int end) {
        throw new UnsupportedOperationException("a broker reads segments without an end");
    }

    @Override
    public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type)
        throws RemoteStorageException {
        try {
            return Files.newInputStream(path(segment, type));
        } catch (NoSuchFileException e) {
            throw new RemoteResourceNotFoundException(e);
        } catch (IOException e) {
            throw new RemoteStorageException(e);
        }
    }

    @Override
    public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) {
        path(segment, "log").toFile().delete();
    }

    @Override
    public void close() {}
}
