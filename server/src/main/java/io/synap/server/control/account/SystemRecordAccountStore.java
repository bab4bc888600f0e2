package io.synap.server.control.account;

import io.synap.engine.record.SystemRecordState;
import io.synap.protocol.oplog.Bytes;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.SystemRecordService;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Stores the accounts as system records of a node. Thread-safe. */
public final class SystemRecordAccountStore implements AccountStore {
    private final SystemRecordService records;

    public SystemRecordAccountStore(DataNode node) {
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
        CompletionStage<Long> written =
                json == null ? records.remove(name, version) : records.put(name, Bytes.utf8(json), version);
        return written.thenAccept(newVersion -> {});
    }

    @Override
    public void onChange(Consumer<String> listener) {
        records.onChange(listener);
    }
}
