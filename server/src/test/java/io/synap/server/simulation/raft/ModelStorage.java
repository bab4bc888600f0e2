package io.synap.server.simulation.raft;

import io.synap.replication.corruption.CorruptDataException;
import io.synap.replication.files.ChecksummedTextFile;
import io.synap.replication.files.FileStore;
import io.synap.replication.raft.AppliedIndex;
import io.synap.replication.raft.ModelLog;
import io.synap.replication.raft.RaftProvider;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;

/**
 * The Raft storage of a simulated data directory. One file in it names a {@link StoredState}, so the state is lost when
 * the directory is wiped or quarantined. Confined to the simulation.
 */
record ModelStorage(RaftModel model, FileStore files, Path directory) implements RaftProvider.Storage {
    private static final String STATE_FILE = "MODEL";

    StoredState format(RaftGroupId id) throws IOException {
        StoredState state = new StoredState(id);
        int number = model.storedStates.size();
        model.storedStates.add(state);
        files.createDirectories(groupFolder(id));
        // A simulated directory exists only while it has a file, and match indexes are saved only if it exists.
        ChecksummedTextFile.write(files, groupFolder(id), STATE_FILE, number + "\n");
        ChecksummedTextFile.write(files, root(), STATE_FILE, number + "\n");
        return state;
    }

    StoredState load() throws IOException {
        return model.storedStates.get(Integer.parseInt(
                ChecksummedTextFile.read(files, root().resolve(STATE_FILE)).strip()));
    }

    @Override
    public @Nullable RaftGroupId clusterId() throws IOException {
        return files.exists(root().resolve(STATE_FILE)) ? load().groupId : null;
    }

    @Override
    public long verifyAndRepair(RaftGroupId id, @Nullable AppliedIndex applied) throws IOException {
        StoredState state = load();
        long appliedIndex = applied == null ? -1 : applied.index();
        if (!state.log.isEmpty() && state.log.baseIndex() > appliedIndex) {
            throw new CorruptDataException(root(), 0, "the Raft log must continue with entry " + (appliedIndex + 1));
        }
        state.continueAfter(applied == null ? 0 : applied.term(), appliedIndex);
        return state.log.lastIndex();
    }

    @Override
    public boolean hasConfiguration(RaftGroupId id) throws IOException {
        return load().configuration != null;
    }

    @Override
    public void storeConfiguration(RaftGroupId id, LogEntryProto entry) throws IOException {
        load().configuration = entry;
        files.syncDirectory(root());
    }

    @Override
    public boolean continuesAfter(AppliedIndex applied) throws IOException {
        ModelLog<LogEntryProto> log = load().log;
        return log.baseIndex() <= applied.index()
                && (log.lastIndex() < applied.index() || log.matches(applied.term(), applied.index()));
    }

    @Override
    public void readEntriesAfter(long index, RaftProvider.EntrySink sink) throws IOException {
        ModelLog<LogEntryProto> log = load().log;
        for (long next = Math.max(index, log.baseIndex()) + 1; next <= log.lastIndex(); next++) {
            sink.accept(root(), log.get(next).content());
        }
    }

    /** The model never damages a log. */
    @Override
    public void ensureEndsAt(long term, long index) {}

    @Override
    public void reset(RaftGroupId id) throws IOException {
        var _ = format(id);
    }

    @Override
    public long lastPurgeableIndex(long retainedBytes, long retainedEntries) {
        try {
            return load().flushIndex - model.scaleRetention(retainedEntries);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void delete() throws IOException {
        for (Path folder : List.of(groupFolder(load().groupId), root())) {
            for (String name : files.list(folder)) {
                files.delete(folder.resolve(name));
            }
        }
    }

    private Path root() {
        return directory.resolve("consensus");
    }

    private Path groupFolder(RaftGroupId id) {
        return root().resolve(id.getUuid().toString());
    }
}
