package io.synap.server.transport.resp.command;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.server.core.command.CutOffAdminCheck;
import io.synap.server.transport.resp.RespCommandHandler;

/**
 * Wraps the handler of a subcommand that is only for administrators with a permission check. Access control cannot do
 * that check, because it sees only top-level commands. Stateless.
 */
final class AdminSubcommand {
    private AdminSubcommand() {}

    static RespCommandHandler of(RespCommandHandler handler) {
        return call -> {
            call.accessFilter().permissions().requireAll(PermissionDomain.ADMIN, Permission.ADMIN);
            CutOffAdminCheck.check(
                    call.loop().node(), call.connection().client().authState());
            handler.execute(call);
        };
    }
}
