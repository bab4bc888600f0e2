package io.synap.server.transport.resp.command;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.command.CutOffAdminCheck;
import io.synap.server.transport.resp.RespCommandHandler;

/** Checks the subcommands that are only for administrators. Access control cannot, because it knows only commands. Stateless. */
final class AdminSubcommand {
    private AdminSubcommand() {}

    static RespCommandHandler of(RespCommandHandler handler) {
        return call -> {
            call.allowed().rights().requireAll(PermissionDomain.ADMIN, Permission.ADMIN);
            CutOffAdminCheck.check(
                    call.loop().node(), call.connection().client().who());
            handler.execute(call);
        };
    }
}
