package io.synap.server.data.kv;

import io.synap.protocol.oplog.EncodedOperation;
import io.synap.server.core.node.RedisDatabaseService;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.key.RespKeyArguments;

/** Commands on whole databases. Confined to one event loop. */
final class RespDatabaseCommands {
    private final RedisDatabaseService databases;

    RespDatabaseCommands(RedisDatabaseService databases) {
        this.databases = databases;
    }

    void register(RespCommandTable table) {
        table.add(KeyDescriptors.DBSIZE, this::size);
        table.add(KeyDescriptors.FLUSHALL, call -> flush(call, 0, EncodedOperation.DATABASES - 1));
        table.add(
                KeyDescriptors.FLUSHDB,
                call -> flush(call, call.access().database(), call.access().database()));
        table.add(KeyDescriptors.SWAPDB, this::swap);
    }

    private void size(RespCommandContext call) {
        call.access()
                .keys()
                .atomically(() ->
                        call.reply().integer(databases.size(call.accessFilter().permissions())));
    }

    private void flush(RespCommandContext call, int first, int last) {
        if (call.count() > 2 || (call.count() == 2 && !call.is(1, "SYNC") && !call.is(1, "ASYNC"))) {
            throw RespCommandContext.syntaxError();
        }
        if (call.ensureLogSpaceOrPostpone(databases.logBytes())) {
            databases.flush(first, last);
            call.reply().ok();
        }
    }

    private void swap(RespCommandContext call) {
        int one = index(call, 1, "first");
        int other = index(call, 2, "second");
        databases.swap(
                RespKeyArguments.database(one),
                RespKeyArguments.database(other),
                call.accessFilter().permissions());
        call.reply().ok();
    }

    private static int index(RespCommandContext call, int argument, String ordinal) {
        long index = call.integerOr(argument, Long.MAX_VALUE);
        if (index != (int) index) {
            throw RespCommandContext.error("invalid " + ordinal + " DB index");
        }
        return (int) index;
    }
}
