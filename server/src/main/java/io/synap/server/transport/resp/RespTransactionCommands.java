package io.synap.server.transport.resp;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.node.WatchedKeys;
import java.util.Set;

/** MULTI, EXEC, DISCARD, WATCH and UNWATCH. Stateless; the state is in {@link RespClientState}. */
final class RespTransactionCommands {
    /** The commands that are executed at once after MULTI. */
    private static final Set<String> NOT_QUEUED = Set.of("exec", "discard", "multi", "watch", "quit", "reset");

    private RespTransactionCommands() {}

    static void register(RespCommandTable table) {
        table.add("MULTI", RespTransactionCommands::multi);
        table.add("EXEC", RespTransactionCommands::exec);
        table.add("DISCARD", RespTransactionCommands::discard);
        table.add("WATCH", RespTransactionCommands::watch);
        table.add("UNWATCH", call -> {
            call.caller().client().unwatch();
            call.reply().ok();
        });
    }

    static boolean isQueued(RespClientState client, RespCommandEntry command) {
        return client.transaction() != null && !NOT_QUEUED.contains(command.lowerName());
    }

    static boolean isExec(RespCommandEntry command) {
        return command.lowerName().equals("exec");
    }

    /** Replies to a refused EXEC, which ends the transaction. */
    static void abort(RespClientState client, RespReplyEncoder reply, SynapException reason) {
        client.endTransaction();
        ErrorCode code = reason.code();
        if (code == ErrorCode.MOVED
                || code == ErrorCode.CROSS_SLOT
                || code == ErrorCode.SHARD_MOVING
                || code == ErrorCode.NO_LEADER
                || code == ErrorCode.STORAGE_FAILED
                || code == ErrorCode.INTERNAL) {
            reply.error(reason);
        } else {
            String prefix = code.respPrefix().equals("ERR") ? "" : code.respPrefix() + " ";
            reply.error("EXECABORT Transaction discarded because of: " + prefix + reason.getMessage());
        }
    }

    private static void multi(RespCommandContext call) {
        RespClientState client = call.connection().client();
        if (client.transaction() != null) {
            call.reply().error("ERR MULTI calls can not be nested");
            return;
        }
        client.transaction(new MultiExecTransaction());
        call.reply().ok();
    }

    private static void exec(RespCommandContext call) {
        RespClientState client = call.connection().client();
        MultiExecTransaction transaction = client.transaction();
        if (transaction == null) {
            call.reply().error("ERR EXEC without MULTI");
            return;
        }
        if (transaction.hasFailed()) {
            call.reply().error("EXECABORT Transaction discarded because of previous errors.");
        } else {
            transaction.execute(call, client.watch());
        }
        if (!call.isPostponed()) {
            client.endTransaction();
        }
    }

    private static void discard(RespCommandContext call) {
        RespClientState client = call.connection().client();
        if (client.transaction() == null) {
            throw RespCommandContext.error("DISCARD without MULTI");
        }
        client.endTransaction();
        call.reply().ok();
    }

    private static void watch(RespCommandContext call) {
        RespClientState client = call.connection().client();
        if (client.transaction() != null) {
            call.reply().error("ERR WATCH inside MULTI is not allowed");
            return;
        }
        for (int i = 1; i < call.count(); i++) {
            var _ = call.key(i);
        }
        WatchedKeys watch = client.watch();
        if (watch == null) {
            watch = new WatchedKeys(call.loop().node());
            client.watch(watch);
        }
        for (int i = 1; i < call.count(); i++) {
            watch.add(call.access(), call.address(i), call.length(i));
        }
        call.reply().ok();
    }
}
