package io.synap.server.data.script;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.cluster.sharding.GlobalStateSync;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.RpcCodec;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.data.script.FunctionLibraryRpcs.ReadLibrariesRequest;
import io.synap.server.data.script.FunctionLibraryRpcs.ReplaceLibrariesRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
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
        sync.rpc().registerHandler(FunctionLibraryRpcs.READ, librarySync::handleRead);
        sync.rpc().registerHandler(FunctionLibraryRpcs.REPLACE, librarySync::handleReplace);
        sync.rpc().registerHandler(FunctionLibraryRpcs.STAMP, librarySync::handleStamp);
        sync.onPull(SUBJECT, FunctionLibraryRpcs.PULL, librarySync::mergeAndCopyFromFirstGroup);
        return librarySync;
    }

    boolean isActive() {
        return !node.groups().otherGroups().isEmpty();
    }

    /** Completes when the change is committed, and each reachable group has it. */
    CompletionStage<?> applyClusterWide(RequestEffects effects, Consumer<Map<String, FunctionLibrary>> change) {
        return sync.rpc().start(effects, _ -> {
            try {
                if (!tryChangeLocally(change)) {
                    changeInFirstGroup(sync::callFirstGroup, change);
                }
            } catch (IOException e) {
                throw new SynapException(
                        ErrorCode.NO_LEADER, "the change of the libraries was not confirmed: " + e.getMessage());
            }
            sync.notifyGroups(SUBJECT, FunctionLibraryRpcs.PULL);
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
        <Q, R> R call(ShardGroupRpc<Q, R> rpc, Q request) throws IOException, InterruptedException;
    }

    private <Q, R> R callFirstGroupOnce(ShardGroupRpc<Q, R> rpc, Q request) throws IOException {
        return sync.rpc().call(ShardGroupTopology.FIRST, rpc, request);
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
                var _ = callFirstGroupOnce(
                        FunctionLibraryRpcs.REPLACE, new ReplaceLibrariesRequest(expectedDigest, Bytes.of(encoded)));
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
        long stamp = merged == null ? 0 : RpcCodec.INT64.decode(merged.value().toArray());
        ReadLibrariesRequest request = new ReadLibrariesRequest(sync.rpc().ownGroupNumber(), stamp, digest(cached));
        Map<String, FunctionLibrary> current = rpc.call(FunctionLibraryRpcs.READ, request)
                .map(FunctionLibrarySync::decode)
                .orElse(cached);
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
                byte[] stamp = RpcCodec.INT64.encode(
                        callFirstGroupOnce(FunctionLibraryRpcs.STAMP, sync.rpc().ownGroupNumber()));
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

    /** Runs in group 1. Responds with the libraries only if their digest differs from the caller's. */
    private Optional<Bytes> handleRead(ReadLibrariesRequest request) throws IOException, InterruptedException {
        if (lastStampOf(request.group()) < request.stamp()) {
            // A stale leader can have an old stamp too, so confirm leadership before reporting lost writes.
            sync.rpc().awaitCommitted();
            throw new SynapException(
                    ErrorCode.VERSION_MISMATCH, "group 1 has lost changes of the libraries; retry later");
        }
        Map<String, FunctionLibrary> byName = store.all();
        if (digest(byName).equals(request.cachedDigest())) {
            return Optional.empty();
        }
        sync.rpc().awaitCommitted();
        return Optional.of(Bytes.of(FunctionLibraryStore.validateAndEncode(byName)));
    }

    /** Runs in group 1. Rewrites the caller's record, whose value is irrelevant, and responds with its version. */
    private long handleStamp(int group) throws IOException, InterruptedException {
        return GlobalStateSync.await(
                node.records().put(STAMP_RECORD_PREFIX + group, Bytes.utf8("1"), SystemRecordService.ANY_VERSION));
    }

    private long lastStampOf(int group) {
        SystemRecordState record = node.records().get(STAMP_RECORD_PREFIX + group);
        return record == null ? 0 : record.version();
    }

    private NoBody handleReplace(ReplaceLibrariesRequest request) throws IOException, InterruptedException {
        Map<String, FunctionLibrary> replacementLibraries = decode(request.libraries());
        GlobalStateSync.await(store.enqueueLocalChange(byName -> {
            if (!digest(byName).equals(request.expectedDigest())) {
                throw new SynapException(ErrorCode.VERSION_MISMATCH, "other clients are changing the libraries");
            }
            byName.clear();
            byName.putAll(replacementLibraries);
        }));
        return NoBody.INSTANCE;
    }

    private static Map<String, FunctionLibrary> decode(Bytes libraries) {
        return FunctionLibraryStore.decode(ByteBuffer.wrap(libraries.toArray()));
    }

    private static String digest(Map<String, FunctionLibrary> sorted) {
        String digests = sorted.values().stream()
                .map(library -> library.script().digest())
                .collect(Collectors.joining());
        return LuaScript.sha1(StandardCharsets.US_ASCII.encode(digests));
    }
}
