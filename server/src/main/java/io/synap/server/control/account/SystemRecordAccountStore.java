package io.synap.server.control.account;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.core.topology.ShardGroupTopology;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Stores the accounts as system records of a node. Thread-safe. */
public final class SystemRecordAccountStore implements AccountStore {
    private final DataNode node;
    private final SystemRecordService records;

    public SystemRecordAccountStore(DataNode node) {
        this.node = node;
        this.records = node.records();
    }

    @Override
    public Map<String, Stored> all() {
        Map<String, Stored> all = new HashMap<>();
        records.all().forEach((name, record) -> all.put(name, stored(record)));
        return all;
    }

    @Override
    public @Nullable Stored find(String name) {
        SystemRecordState record = records.get(name);
        return record == null ? null : stored(record);
    }

    private static Stored stored(SystemRecordState record) {
        return new Stored(record.version(), new String(record.value().toArray(), StandardCharsets.UTF_8));
    }

    @Override
    public CompletionStage<Void> write(String name, long version, @Nullable String json) {
        try {
            int level = json == null ? 1 : AccountJson.requiredFeatureLevel(json);
            node.featureLevel().use(level, node.leaderTracker() != null);
            ensureGroupsSupportLevel(name, level);
        } catch (SynapException e) {
            return CompletableFuture.failedStage(e);
        }
        CompletionStage<Long> written =
                json == null ? records.remove(name, version) : records.put(name, Bytes.utf8(json), version);
        return written.thenAccept(newVersion -> {});
    }

    /**
     * Refuses a record whose feature level (data format version) another shard group does not support, because all
     * groups copy the accounts of group 1. A record that already needs that level may always change, so that its
     * account can be disabled.
     */
    private void ensureGroupsSupportLevel(String name, int level) {
        ShardGroupTopology topology = node.groups();
        if (topology.ownGroup() != ShardGroupTopology.FIRST || topology.otherGroupsSupportLevel(level)) {
            return;
        }
        Stored existing = find(name);
        if (level > (existing == null ? 1 : AccountJson.requiredFeatureLevel(existing.json()))) {
            throw new SynapException(
                    ErrorCode.FEATURE_NOT_READY,
                    "this grant needs feature level " + level + " in all shard groups, and one has a lower level or"
                            + " has not answered; './synap cluster groups' shows them");
        }
    }

    @Override
    public void ensureMembersSupport(int level) {
        if (node.leaderTracker() != null) {
            node.featureLevel().use(level, /* isMember= */ true);
        }
    }

    @Override
    public void onChange(Consumer<String> listener) {
        records.onChange(listener);
    }
}
