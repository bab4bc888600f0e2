package io.synap.server.transport.http;

import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Route;
import io.synap.server.core.account.AccountHandlers;
import java.util.List;

/** The routes of the commands on accounts, which are those of the hivellm/synap-compatible API and more. Stateless. */
final class AccountRoutes {
    private static final String USERS = "/auth/users";
    private static final String USER = USERS + "/{username}";
    private static final String KEYS = "/auth/keys";
    private static final String ROLES = "/auth/roles";
    private static final String DONE = "success:boolean message:string";

    private AccountRoutes() {}

    static List<HttpRoute> of(AccountHandlers accounts) {
        return CompatibilityRoutes.of(List.of(
                HttpRoute.post("/auth/login").command("auth.login"),
                HttpRoute.get("/auth/me").command("auth.me"),
                HttpRoute.post("/auth/tokens").command("auth.token"),
                HttpRoute.post(KEYS).command("apikey.create"),
                HttpRoute.get(KEYS).command("apikey.list"),
                HttpRoute.delete(KEYS + "/{id}").command("apikey.remove"),
                HttpRoute.post(USERS).command("user.create"),
                HttpRoute.get(USERS).command("user.list"),
                HttpRoute.get(USER).command("user.get"),
                HttpRoute.patch(USER).command("user.change"),
                HttpRoute.delete(USER).command("user.remove"),
                HttpRoute.post(USER + "/password")
                        .to(accounts.logins()::changePasswordOf)
                        .command("auth.password")
                        .reads("old_password?:string new_password:string")
                        .answers(DONE),
                HttpRoute.post(USER + "/enable")
                        .to(accounts.users()::enable)
                        .command("user.change", "Enables a user.")
                        .reads(FieldSchema.NONE)
                        .answers(DONE),
                HttpRoute.post(USER + "/disable")
                        .to(accounts.users()::disable)
                        .command("user.change", "Disables a user, also on open connections.")
                        .reads(FieldSchema.NONE)
                        .answers(DONE),
                HttpRoute.post(USER + "/roles")
                        .to(accounts.users()::addRole)
                        .command("user.change", "Gives a user one more role.")
                        .reads("role:string")
                        .answers(DONE),
                HttpRoute.delete(USER + "/roles/{role}")
                        .to(accounts.users()::takeRole)
                        .command("user.change", "Takes a role from a user.")
                        .answers(DONE),
                HttpRoute.get(ROLES).command("role.list"),
                HttpRoute.put(ROLES + "/{name}").taking(Route.Body.JSON).command("role.set"),
                HttpRoute.delete(ROLES + "/{name}").command("role.remove")));
    }
}
