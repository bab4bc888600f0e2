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
 * Keeps the Redis function libraries identical in all shard groups (the Raft groups of a sharded cluster), with group 1
 * as the source of truth. Thread-safe.
 *
 * <p>A group first merges its local libraries into those of group 1. As long as they conflict, it keeps its libraries
 * and changes them locally. After the merge it holds a copy, and sends each change to group 1 as a compare-and-set of
 * all libraries.
 *
 * <p>Whenever a group takes a copy, group 1 rewrites a record for that group. The record's version is called the stamp,
 * and the copying group stores it too. If group 1 later has an older stamp than that group, it has lost writes in a
 * restore or a recovery, and the group merges again.
 */
final class FunctionLibrarySync {
    private static final Logger LOG = LoggerFactory.getLogger(FunctionLibrarySync.class);
    private static final String SUBJECT = "function libraries";
    private static final String READ_RPC = "read libraries";
    private static final String REPLACE_RPC = "replace libraries";
    private static final String STAMP_RPC = "stamp libraries";
    /** In group 1, the prefix of one record per group. The record's version is the stamp. */
    private static final String STAMP_RECORD_PREFIX = "copied-functions/";
    /** The record that marks the libraries of this group as a copy. Its value is the stamp. */
    private static final String MERGED_RECORD = "merged-functions";

    private static final int ATTEMPTS_MAX = 16;

    private final FunctionLibraryStore store;
    private final GlobalStateSync sync;
    private final DataNode node;
    /** Serializes the pulls and the local changes of this group. */
    private final ReentrantLock lock = new ReentrantLock();
    /**
     * The libraries last received from group 1, cached so that a persistent conflict does not transfer them with every
     * pull.
     */
    private volatile Map<String, FunctionLibrary> lastReceived = Map.of();

    private FunctionLibrarySync(FunctionLibraryStore store, GlobalStateSync sync) {
        this.store = store;
        this.sync = sync;
        this.node = sync.rpc().node();
    }

    static FunctionLibrarySync connect(FunctionLibraryStore store, GlobalStateSync sync) {
        FunctionLibrarySync librarySync = new FunctionLibrarySync(store, sync);
        sync.rpc().registerHandler(READ_RPC, librarySync::handleRead);
        sync.rpc().registerHandler(REPLACE_RPC, librarySync::handleReplace);
        sync.rpc().registerHandler(STAMP_RPC, librarySync::handleStamp);
        sync.onPull(SUBJECT, librarySync::mergeAndCopyFromFirstGroup);
        return librarySync;
    }

    boolean isActive() {
        return sync.isEnabled() && !node.groups().otherGroups().isEmpty();
    }

    /** Completes when the change is committed, and each reachable group has it. */
    CompletionStage<?> applyClusterWide(Consumer<Map<String, FunctionLibrary>> change) {
        return sync.rpc().start(_ -> {
            try {
                if (!tryChangeLocally(change)) {
                    changeInFirstGroup(sync::callFirstGroup, change);
                }
            } catch (IOException e) {
                LOG.debug("a change of the libraries has an unknown outcome", e);
                throw new SynapException(ErrorCode.LEADER_LOST);
            }
            sync.notifyGroups(SUBJECT);
            return true;
        });
    }

    /**
     * Applies a change to this group's libraries. Returns false and changes nothing if this group holds only a copy.
     */
    private boolean tryChangeLocally(Consumer<Map<String, FunctionLibrary>> change)
            throws IOException, InterruptedException {
        lock.lockInterruptibly();
        try {
            if (!sync.isFirstGroup() && node.records().get(MERGED_RECORD) != null) {
                return false;
            }
            GlobalStateSync.await(store.enqueueLocalChange(change));
            return true;
        } finally {
            lock.unlock();
        }
    }

    /** Sends an RPC to group 1. */
    private interface Rpc {
        DataInputStream call(String kind, Body body) throws IOException, InterruptedException;
    }

    private DataInputStream callFirstGroupOnce(String kind, Body body) throws IOException {
        return sync.rpc().call(ShardGroupTopology.FIRST, kind, body);
    }

    /**
     * Reads group 1's libraries, applies the change, and writes them back by compare-and-set on their digest. Retries
     * on a conflict.
     *
     * @param rpc used only for the read
     */
    private void changeInFirstGroup(Rpc rpc, Consumer<Map<String, FunctionLibrary>> change)
            throws IOException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            Map<String, FunctionLibrary> byName = new TreeMap<>(readFromFirstGroup(rpc));
            String expectedDigest = digest(byName);
            change.accept(byName);
            byte[] encoded = FunctionLibraryStore.validateAndEncode(byName);
            try {
                var _ = callFirstGroupOnce(REPLACE_RPC, out -> {
                    out.writeUTF(expectedDigest);
                    ShardGroupRpcCodec.write(out, encoded);
                });
                return;
            } catch (SynapException e) {
                if (e.code() != ErrorCode.VERSION_MISMATCH || attempt == ATTEMPTS_MAX) {
                    throw e;
                }
            }
        }
    }

    private Map<String, FunctionLibrary> readFromFirstGroup(Rpc rpc) throws IOException, InterruptedException {
        Map<String, FunctionLibrary> cached = lastReceived;
        SystemRecordState merged = node.records().get(MERGED_RECORD);
        DataInputStream response = rpc.call(READ_RPC, out -> {
            out.writeInt(sync.rpc().ownGroupNumber());
            out.write(merged == null ? new byte[Long.BYTES] : merged.value().toArray());
            out.writeUTF(digest(cached));
        });
        Map<String, FunctionLibrary> current = response.readBoolean() ? decode(response) : cached;
        lastReceived = current;
        return current;
    }

    /** Copies the libraries from group 1, after merging this group's into them if that has not happened yet. */
    private void mergeAndCopyFromFirstGroup() throws IOException, InterruptedException {
        lock.lockInterruptibly();
        try {
            boolean needsMerge = node.records().get(MERGED_RECORD) == null;
            if (needsMerge) {
                changeInFirstGroup(this::callFirstGroupOnce, this::mergeLocalLibrariesInto);
            }
            lastReceived = store.all();
            Map<String, FunctionLibrary> firstGroupLibraries = readFromFirstGroup(this::callFirstGroupOnce);
            if (needsMerge || !digest(firstGroupLibraries).equals(digest(store.all()))) {
                byte[] stamp = callFirstGroupOnce(
                                STAMP_RPC, out -> out.writeInt(sync.rpc().ownGroupNumber()))
                        .readNBytes(Long.BYTES);
                GlobalStateSync.await(
                        node.records().put(MERGED_RECORD, Bytes.of(stamp), SystemRecordService.ANY_VERSION));
                GlobalStateSync.await(store.enqueueLocalChange(byName -> {
                    byName.clear();
                    byName.putAll(firstGroupLibraries);
                }));
            }
        } catch (SynapException e) {
            if (e.code() == ErrorCode.VERSION_MISMATCH) {
                LOG.warn("this group merges its libraries again: {}", e.getMessage());
                GlobalStateSync.await(node.records().remove(MERGED_RECORD, SystemRecordService.ANY_VERSION));
            }
            throw e;
        } finally {
            lock.unlock();
        }
    }

    private void mergeLocalLibrariesInto(Map<String, FunctionLibrary> byName) {
        for (FunctionLibrary local : store.all().values()) {
            FunctionLibrary other = byName.putIfAbsent(local.name(), local);
            if (other != null && !other.hasSameCodeAs(local)) {
                throw LuaScript.error("the library '" + local.name()
                        + "' has different code in group 1; delete or replace it in one group");
            }
        }
    }

    /**
     * Runs in group 1. The request holds the caller's group number, its stamp and the digest of its cached libraries.
     * The response contains the libraries only if their digest differs.
     */
    private Body handleRead(DataInputStream in) throws IOException, InterruptedException {
        // Require the cluster feature level that supports state shared between groups.
        node.featureLevel().use(FeatureLevel.SHARED_STATE, /* isMember= */ true);
        if (lastStampOf(in.readInt()) < in.readLong()) {
            // A stale leader can have an old stamp too, so confirm leadership before reporting lost writes.
            sync.rpc().awaitCommitted();
            throw new SynapException(
                    ErrorCode.VERSION_MISMATCH, "group 1 has lost changes of the libraries; retry later");
        }
        Map<String, FunctionLibrary> byName = store.all();
        if (digest(byName).equals(in.readUTF())) {
            return out -> out.writeBoolean(false);
        }
        sync.rpc().awaitCommitted();
        return out -> {
            out.writeBoolean(true);
            ShardGroupRpcCodec.write(out, FunctionLibraryStore.validateAndEncode(byName));
        };
    }

    /** Runs in group 1. Rewrites the caller's record, whose value is irrelevant, and responds with its version. */
    private Body handleStamp(DataInputStream in) throws IOException, InterruptedException {
        int group = in.readInt();
        long stamp = GlobalStateSync.await(
                node.records().put(STAMP_RECORD_PREFIX + group, Bytes.utf8("1"), SystemRecordService.ANY_VERSION));
        return out -> out.writeLong(stamp);
    }

    private long lastStampOf(int group) {
        SystemRecordState record = node.records().get(STAMP_RECORD_PREFIX + group);
        return record == null ? 0 : record.version();
    }

    private Body handleReplace(DataInputStream in) throws IOException, InterruptedException {
        String expectedDigest = in.readUTF();
        Map<String, FunctionLibrary> replacementLibraries = decode(in);
        GlobalStateSync.await(store.enqueueLocalChange(byName -> {
            if (!digest(byName).equals(expectedDigest)) {
                throw new SynapException(ErrorCode.VERSION_MISMATCH, "other clients are changing the libraries");
            }
            byName.clear();
            byName.putAll(replacementLibraries);
        }));
        return Body.NONE;
    }

    private static Map<String, FunctionLibrary> decode(DataInputStream in) throws IOException {
        return FunctionLibraryStore.decode(ByteBuffer.wrap(ShardGroupRpcCodec.readBytes(in)));
    }

    private static String digest(Map<String, FunctionLibrary> sorted) {
        String digests = sorted.values().stream()
                .map(library -> library.script().digest())
                .collect(Collectors.joining());
        return LuaScript.sha1(StandardCharsets.US_ASCII.encode(digests));
    }
}
