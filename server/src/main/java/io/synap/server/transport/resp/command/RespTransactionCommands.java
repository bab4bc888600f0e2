package io.synap.server.transport.resp.command;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.control.account.ConnectionCommandDescriptors;
import io.synap.server.core.node.WatchedKeys;
import io.synap.server.transport.resp.MultiExecTransaction;
import io.synap.server.transport.resp.RespClientState;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;

/** MULTI, EXEC, DISCARD, WATCH and UNWATCH. Stateless; the state is in {@link RespClientState}. */
final class RespTransactionCommands {

    private RespTransactionCommands() {}

    static void register(RespCommandTable table) {
        table.add(ConnectionCommandDescriptors.MULTI, RespTransactionCommands::multi);
        table.add(ConnectionCommandDescriptors.EXEC, RespTransactionCommands::exec);
        table.add(ConnectionCommandDescriptors.DISCARD, RespTransactionCommands::discard);
        table.add(ConnectionCommandDescriptors.WATCH, RespTransactionCommands::watch);
        table.add(ConnectionCommandDescriptors.UNWATCH, call -> {
            call.caller().client().unwatch();
            call.reply().ok();
        });
    }

    private static void multi(RespCommandContext call) {
        RespClientState client = call.connection().client();
        if (client.transaction() != null) {
            call.reply().error("ERR MULTI calls can not be nested");
            return;
        }
        client.setTransaction(new MultiExecTransaction());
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
            transaction.execute(call, client.watchedKeys());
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
            // Checks each key's length and permission before any key is watched.
            var _ = call.checkedKeyAddress(i);
        }
        WatchedKeys watch = client.watchedKeys();
        if (watch == null) {
            watch = new WatchedKeys(call.loop().node());
            client.setWatchedKeys(watch);
        }
        for (int i = 1; i < call.count(); i++) {
            boolean seesRoom = client.identity()
                    .permissions()
                    .allows(PermissionDomain.STREAM, Permission.WATCH, call.address(i), call.length(i));
            watch.add(call.access(), call.address(i), call.length(i), seesRoom);
        }
        call.reply().ok();
    }
}
