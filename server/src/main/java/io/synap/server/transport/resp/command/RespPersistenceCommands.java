package io.synap.server.transport.resp.command;

import io.synap.protocol.error.ErrorCode;
import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespSharedState;
import io.synap.server.transport.resp.SuspendedCommand;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Commands about persistence and shutdown. Confined to one event loop. */
final class RespPersistenceCommands {
    private static final Logger LOG = LoggerFactory.getLogger(RespPersistenceCommands.class);

    private final RespSharedState shared;
    private final RespAdminOperations admin;

    RespPersistenceCommands(RespSharedState shared, RespAdminOperations admin) {
        this.shared = shared;
        this.admin = admin;
    }

    void register(RespCommandTable table) {
        table.add(ServerCommandDescriptors.SAVE, this::save);
        table.add(ServerCommandDescriptors.BGSAVE, this::saveInBackground);
        table.add(ServerCommandDescriptors.BGREWRITEAOF, this::trimLog);
        table.add(
                ServerCommandDescriptors.LASTSAVE,
                call -> call.reply().integer(shared.lastSaveSeconds(admin.lastSnapshotMillis())));
        table.add(ServerCommandDescriptors.SHUTDOWN, this::shutdown);
    }

    private void save(RespCommandContext call) {
        SuspendedCommand waiting = call.connection().suspend();
        admin.snapshotNow()
                .onComplete(done -> waiting.completeFromAnyThread(reply -> {
                    if (done.succeeded()) {
                        reply.ok();
                    } else {
                        LOG.error("a snapshot failed", done.cause());
                        reply.error(ErrorCode.INTERNAL);
                    }
                }));
    }

    private void saveInBackground(RespCommandContext call) {
        if (call.count() > 2 || (call.count() == 2 && !call.is(1, "SCHEDULE"))) {
            throw RespCommandContext.syntaxError();
        }
        snapshot();
        call.reply().simple("Background saving started");
    }

    private void trimLog(RespCommandContext call) {
        snapshot();
        call.reply().simple("Background append only file rewriting started");
    }

    private void snapshot() {
        admin.snapshotNow().onFailure(failure -> LOG.error("a snapshot failed", failure));
    }

    private void shutdown(RespCommandContext call) {
        boolean snapshot = false;
        for (int i = 1; i < call.count(); i++) {
            if (call.is(i, "SAVE")) {
                snapshot = true;
            } else if (call.is(i, "ABORT")) {
                throw RespCommandContext.error("No shutdown in progress.");
            } else if (!call.is(i, "NOSAVE") && !call.is(i, "NOW") && !call.is(i, "FORCE")) {
                throw RespCommandContext.syntaxError();
            }
        }
        call.connection().closeWhenSent();
        admin.shutdown(snapshot);
    }
}
