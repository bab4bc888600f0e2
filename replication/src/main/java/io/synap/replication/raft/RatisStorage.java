package io.synap.replication.raft;

import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.AtomicFileOutputStream;
import org.apache.ratis.util.FileUtils;
import org.apache.ratis.util.SizeInBytes;
import org.jspecify.annotations.Nullable;

/** Ratis' files in a data directory. Immutable. */
record RatisStorage(FileStore files, Path directory) implements RaftProvider.Storage {
    @Override
    public @Nullable RaftGroupId clusterId() throws IOException {
        return RaftNode.clusterIdOf(files, directory);
    }

    @Override
    public long verifyAndRepair(RaftGroupId id, @Nullable AppliedIndex applied) throws IOException {
        return RaftStorageCheck.verifyAndRepair(files, RaftNode.raftStorageDirectory(directory, id), applied);
    }

    @Override
    public boolean hasConfiguration(RaftGroupId id) throws IOException {
        return !RaftNode.readStoredVoters(directory, id).isEmpty();
    }

    @Override
    public void storeConfiguration(RaftGroupId id, LogEntryProto entry) throws IOException {
        Path folder = RaftNode.raftStorageDirectory(directory, id);
        // Clear the recorded checksum of the configuration file before replacing the file. The next start records the
        // checksum of the replacement.
        RaftWatermark.store(folder, RaftWatermark.read(folder).withConfiguration(new byte[0]));
        try (OutputStream out = new AtomicFileOutputStream(
                folder.resolve(RaftNode.CONFIGURATION_FILE).toFile())) {
            entry.writeTo(out);
        }
        files.syncDirectory(folder.resolve(RaftNode.CURRENT_DIRECTORY));
    }

    @Override
    public boolean continuesAfter(AppliedIndex applied) throws IOException {
        return RaftLogSegment.continuesAfter(root(), applied);
    }

    @Override
    public long lastPurgeableIndex(long retainedBytes, long retainedEntries) {
        return RaftLogSegment.lastPurgeableIndex(root(), retainedBytes, retainedEntries);
    }

    @Override
    public void readEntriesAfter(long index, RaftProvider.EntrySink sink) throws IOException {
        for (Path file : RaftLogSegment.segmentsAfter(root(), index)) {
            RaftLogSegment.forEachEntry(file, entry -> sink.accept(file, entry));
        }
    }

    @Override
    public void ensureEndsAt(long term, long index) throws IOException {
        RaftGroupId id = clusterId();
        if (id != null) {
            Path folder = RaftNode.raftStorageDirectory(directory, id);
            RaftStorageCheck.ensureReachesWatermark(folder, term, index, RaftWatermark.read(folder));
        }
    }

    @Override
    public void reset(RaftGroupId id) throws IOException {
        delete();
        files.createDirectories(root());
        try (RaftStorage storage = RaftStorage.newBuilder()
                .setDirectory(RaftNode.raftStorageDirectory(directory, id).toFile())
                .setOption(RaftStorage.StartupOption.FORMAT)
                .setStorageFreeSpaceMin(SizeInBytes.ZERO)
                .build()) {
            storage.initialize();
            new RaftDirectorySyncer(
                            files, storage.getStorageDir().getCurrentDir().toPath(), System::nanoTime)
                    .sync();
        }
    }

    @Override
    public void delete() throws IOException {
        FileUtils.deleteFully(root());
    }

    private Path root() {
        return directory.resolve(AppliedIndex.RAFT_DIRECTORY);
    }
}
