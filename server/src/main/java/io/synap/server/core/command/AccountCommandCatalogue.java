package io.synap.server.core.command;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.RetrySafety;
import java.util.List;
import java.util.stream.Stream;

/** The commands on users, API keys, roles and tokens, part of {@link CommandCatalogue}. */
final class AccountCommandCatalogue {
    private static final String USER = "username:string roles:array is_admin:boolean enabled:boolean permissions:array";
    private static final String DONE = "success:boolean message:string";

    static final List<CommandSpec> ALL =
            Stream.of(own(), users(), roles()).flatMap(List::stream).toList();

    private AccountCommandCatalogue() {}

    /** What users may do for themselves. */
    private static List<CommandSpec> own() {
        return List.of(
                command(Permission.READ, "auth.login", "Checks a password and returns a token for the user.")
                        .takes("username:string password:string expires_in_seconds?:integer")
                        .answers("success:boolean message:string token:string expires_in:integer user:object")
                        .withoutLogin(),
                command(Permission.READ, "auth.me", "Returns who the client is and what it may do.")
                        .answers(USER),
                change(Permission.READ, "auth.password", "Changes a password. For your own, the present one is needed.")
                        .takes("username?:string old_password?:string new_password:string")
                        .answers(DONE)
                        .retried(RetrySafety.NEVER),
                command(Permission.READ, "auth.token", "Returns a token for a user of an application.")
                        .takes("username:string permissions:array expires_in_seconds?:integer")
                        .answers("success:boolean token:string expires_in:integer"),
                change(Permission.READ, "apikey.create", "Creates an API key and returns its secret.")
                        .takes("name:string username?:string permissions?:array allowed_ips?:array"
                                + " expires_in_seconds?:integer")
                        .answers("success:boolean message:string key:object")
                        .retried(RetrySafety.NEVER),
                command(Permission.READ, "apikey.list", "Lists the client's API keys; for administrators, all.")
                        .answers("success:boolean keys:array"),
                change(Permission.READ, "apikey.remove", "Removes an API key.")
                        .takes("id:string")
                        .answers(DONE)
                        .retried(RetrySafety.NEVER));
    }

    private static List<CommandSpec> users() {
        return List.of(
                change(Permission.ADMIN, "user.create", "Creates a user.")
                        .takes("username:string password?:string roles?:array permissions?:array is_admin?:boolean")
                        .answers(DONE),
                command(Permission.ADMIN, "user.list", "Lists all users.").answers("success:boolean users:array"),
                command(Permission.ADMIN, "user.get", "Returns a user.")
                        .takes("username:string")
                        .answers(USER),
                change(Permission.ADMIN, "user.change", "Changes the rights of a user, or enables or disables it.")
                        .takes("username:string roles?:array permissions?:array enabled?:boolean")
                        .answers(DONE),
                change(Permission.ADMIN, "user.remove", "Removes a user with its API keys.")
                        .takes("username:string")
                        .answers(DONE));
    }

    private static List<CommandSpec> roles() {
        return List.of(
                command(Permission.ADMIN, "role.list", "Lists all roles.").answers("success:boolean roles:array"),
                change(Permission.ADMIN, "role.set", "Creates or replaces a role.")
                        .takes("name:string permissions?:array")
                        .answers(DONE),
                change(Permission.ADMIN, "role.remove", "Removes a role that no user has.")
                        .takes("name:string")
                        .answers(DONE));
    }

    private static CommandSpec command(Permission permission, String name, String summary) {
        return CommandSpec.other(CommandFamily.SERVER, permission, name, summary);
    }

    /** One that changes accounts. Users manage their own at the price of any other request. */
    private static CommandSpec change(Permission permission, String name, String summary) {
        return command(permission, name, summary)
                .flagged(CommandFlag.WRITE)
                .counts(permission == Permission.ADMIN ? RateLimitClass.EXPENSIVE : RateLimitClass.GENERAL);
    }
}
