package io.synap.server.data.script;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.operation.Bytes;
import io.synap.server.cluster.sharding.GlobalStateSync;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import io.synap.server.cluster.sharding.ShardLeaderClient.Body;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the function libraries the same in all shard groups. Thread-safe.
 *
 * <p>A group first merges its own libraries into those of group 1. While they conflict, it keeps its own and changes them locally. After the
 * merge it has a copy, and sends each change to group 1 as a compare-and-set of all libraries.
 *
 * <p>Group 1 commits a stamp for each copy that a group takes. If its stamp is older than the group's, it has lost writes in a restore or a
 * recovery, and the group merges again.
 */
final class FunctionLibrarySync {
    private static final Logger LOG = LoggerFactory.getLogger(FunctionLibrarySync.class);
    private static final String SUBJECT = "function libraries";
    private static final String READ = "read libraries";
    private static final String REPLACE = "replace libraries";
    private static final String STAMP = "stamp libraries";
    /** In group 1, the prefix of one record per group. The record's version is the stamp. */
    private static final String COPIED = "copied-functions/";
    /** The record that marks the libraries of this group as a copy. Its value is the stamp. */
    private static final String MERGED = "merged-functions";

    private static final int ATTEMPTS_MAX = 16;

    private final FunctionLibraryStore libraries;
    private final GlobalStateSync sync;
    private final DataNode node;
    /** Orders the pulls and the local changes of this group. */
    private final ReentrantLock lock = new ReentrantLock();
    /** The last that group 1 has sent, so that a lasting conflict does not transfer them again and again. */
    private volatile Map<String, FunctionLibrary> received = Map.of();

    private FunctionLibrarySync(FunctionLibraryStore libraries, GlobalStateSync sync) {
        this.libraries = libraries;
        this.sync = sync;
        this.node = sync.rpc().node();
    }

    static FunctionLibrarySync connect(FunctionLibraryStore libraries, GlobalStateSync sync) {
        FunctionLibrarySync shared = new FunctionLibrarySync(libraries, sync);
        sync.rpc().on(READ, shared::answerRead);
        sync.rpc().on(REPLACE, shared::answerReplace);
        sync.rpc().on(STAMP, shared::answerStamp);
        sync.onPull(SUBJECT, shared::pull);
        return shared;
    }

    boolean isActive() {
        return sync.isEnabled() && !node.groups().others().isEmpty();
    }

    /** Completes when the change is committed, and each reachable group has it. */
    CompletionStage<?> change(Consumer<Map<String, FunctionLibrary>> change) {
        return sync.rpc().start(_ -> {
            try {
                if (!changeLocally(change)) {
                    changeInFirstGroup(sync::callFirstGroup, change);
                }
            } catch (IOException unknown) {
                LOG.debug("a change of the libraries has an unknown outcome", unknown);
                throw new SynapException(ErrorCode.LEADER_LOST);
            }
            sync.notifyGroups(SUBJECT);
            return true;
        });
    }

    /** Returns false if this group has only a copy. */
    private boolean changeLocally(Consumer<Map<String, FunctionLibrary>> change)
            throws IOException, InterruptedException {
        lock.lockInterruptibly();
        try {
            if (!sync.isFirstGroup() && node.records().get(MERGED) != null) {
                return false;
            }
            GlobalStateSync.await(libraries.store(change));
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Sends an RPC to group 1. */
    private interface Rpc {
        DataInputStream ask(String kind, Body body) throws IOException, InterruptedException;
    }

    private DataInputStream askOnce(String kind, Body body) throws IOException {
        return sync.rpc().call(ShardGroupTopology.FIRST, kind, body);
    }

    private void changeInFirstGroup(Rpc reader, Consumer<Map<String, FunctionLibrary>> change)
            throws IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            Map<String, FunctionLibrary> all = new TreeMap<>(read(reader));
            String expected = digest(all);
            change.accept(all);
            byte[] encoded = FunctionLibraryStore.checked(all);
            try {
                var _ = askOnce(REPLACE, out -> {
                    out.writeUTF(expected);
                    ShardGroupRpcCodec.write(out, encoded);
                });
                return;
            } catch (SynapException refused) {
                if (refused.code() != ErrorCode.VERSION_MISMATCH || attempt == ATTEMPTS_MAX) {
                    throw refused;
                }
            }
        }
    }

    private Map<String, FunctionLibrary> read(Rpc reader) throws IOException, InterruptedException {
        Map<String, FunctionLibrary> known = received;
        SystemRecordState merged = node.records().get(MERGED);
        DataInputStream answer = reader.ask(READ, out -> {
            out.writeInt(sync.rpc().self());
            out.write(merged == null ? new byte[Long.BYTES] : merged.value().toArray());
            out.writeUTF(digest(known));
        });
        Map<String, FunctionLibrary> current = answer.readBoolean() ? decode(answer) : known;
        received = current;
        return current;
    }

    private void pull() throws IOException, InterruptedException {
        lock.lockInterruptibly();
        try {
            boolean merges = node.records().get(MERGED) == null;
            if (merges) {
                changeInFirstGroup(this::askOnce, this::mergeInto);
            }
            received = libraries.all();
            Map<String, FunctionLibrary> first = read(this::askOnce);
            if (merges || !digest(first).equals(digest(libraries.all()))) {
                byte[] stamp =
                        askOnce(STAMP, out -> out.writeInt(sync.rpc().self())).readNBytes(Long.BYTES);
                GlobalStateSync.await(node.records().put(MERGED, Bytes.of(stamp), SystemRecordService.ANY_VERSION));
                GlobalStateSync.await(libraries.store(all -> {
                    all.clear();
                    all.putAll(first);
                }));
            }
        } catch (SynapException refused) {
            if (refused.code() == ErrorCode.VERSION_MISMATCH) {
                LOG.warn("this group merges its libraries again: {}", refused.getMessage());
                GlobalStateSync.await(node.records().remove(MERGED, SystemRecordService.ANY_VERSION));
            }
            throw refused;
        } finally {
            lock.unlock();
        }
    }

    private void mergeInto(Map<String, FunctionLibrary> all) {
        for (FunctionLibrary own : libraries.all().values()) {
            FunctionLibrary other = all.putIfAbsent(own.name(), own);
            if (other != null && !other.hasCodeOf(own)) {
                throw LuaScript.error("the library '" + own.name()
                        + "' has other code in group 1; delete or replace it in one group");
            }
        }
    }

    private Body answerRead(DataInputStream in) throws IOException, InterruptedException {
        node.featureLevel().use(FeatureLevel.SHARED_STATE, true);
        if (stamp(in.readInt()) < in.readLong()) {
            // A former leader can have an old stamp too.
            sync.rpc().awaitCommitted();
            throw new SynapException(
                    ErrorCode.VERSION_MISMATCH, "group 1 has lost changes of the libraries; retry later");
        }
        Map<String, FunctionLibrary> all = libraries.all();
        if (digest(all).equals(in.readUTF())) {
            return out -> out.writeBoolean(false);
        }
        sync.rpc().awaitCommitted();
        return out -> {
            out.writeBoolean(true);
            ShardGroupRpcCodec.write(out, FunctionLibraryStore.checked(all));
        };
    }

    private Body answerStamp(DataInputStream in) throws IOException, InterruptedException {
        int group = in.readInt();
        long stamp = GlobalStateSync.await(
                node.records().put(COPIED + group, Bytes.utf8("1"), SystemRecordService.ANY_VERSION));
        return out -> out.writeLong(stamp);
    }

    private long stamp(int group) {
        SystemRecordState record = node.records().get(COPIED + group);
        return record == null ? 0 : record.version();
    }

    private Body answerReplace(DataInputStream in) throws IOException, InterruptedException {
        String expected = in.readUTF();
        Map<String, FunctionLibrary> next = decode(in);
        GlobalStateSync.await(libraries.store(all -> {
            if (!digest(all).equals(expected)) {
                throw new SynapException(ErrorCode.VERSION_MISMATCH, "other clients are changing the libraries");
            }
            all.clear();
            all.putAll(next);
        }));
        return Body.NONE;
    }

    private static Map<String, FunctionLibrary> decode(DataInputStream in) throws IOException {
        return FunctionLibraryStore.decode(ByteBuffer.wrap(ShardGroupRpcCodec.bytes(in)));
    }

    private static String digest(Map<String, FunctionLibrary> sorted) {
        String digests =
                sorted.values().stream().map(each -> each.script().digest()).collect(Collectors.joining());
        return LuaScript.sha1(StandardCharsets.US_ASCII.encode(digests));
    }
}
