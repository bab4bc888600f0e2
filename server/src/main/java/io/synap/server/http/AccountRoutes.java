package io.synap.server.http;

import io.synap.server.call.account.AccountFamily;
import io.synap.server.command.Shape;
import java.util.List;

/** The routes of the commands on accounts, which are those of the hivellm/synap-compatible API and more. Stateless. */
final class AccountRoutes {
    private static final String USERS = "/auth/users";
    private static final String USER = USERS + "/{username}";
    private static final String KEYS = "/auth/keys";
    private static final String ROLES = "/auth/roles";
    private static final String DONE = "success:boolean message:string";

    private AccountRoutes() {}

    static List<Route> of(AccountFamily accounts) {
        return ShortDialect.of(List.of(
                Route.post("/auth/login").command("auth.login"),
                Route.get("/auth/me").command("auth.me"),
                Route.post("/auth/tokens").command("auth.token"),
                Route.post(KEYS).command("apikey.create"),
                Route.get(KEYS).command("apikey.list"),
                Route.delete(KEYS + "/{id}").command("apikey.remove"),
                Route.post(USERS).command("user.create"),
                Route.get(USERS).command("user.list"),
                Route.get(USER).command("user.get"),
                Route.patch(USER).command("user.change"),
                Route.delete(USER).command("user.remove"),
                Route.post(USER + "/password")
                        .to(accounts.logins()::changePasswordOf)
                        .command("auth.password")
                        .reads("old_password?:string new_password:string")
                        .answers(DONE),
                Route.post(USER + "/enable")
                        .to(accounts.users()::enable)
                        .command("user.change", "Enables a user.")
                        .reads(Shape.NONE)
                        .answers(DONE),
                Route.post(USER + "/disable")
                        .to(accounts.users()::disable)
                        .command("user.change", "Disables a user, also on open connections.")
                        .reads(Shape.NONE)
                        .answers(DONE),
                Route.post(USER + "/roles")
                        .to(accounts.users()::addRole)
                        .command("user.change", "Gives a user one more role.")
                        .reads("role:string")
                        .answers(DONE),
                Route.delete(USER + "/roles/{role}")
                        .to(accounts.users()::takeRole)
                        .command("user.change", "Takes a role from a user.")
                        .answers(DONE),
                Route.get(ROLES).command("role.list"),
                Route.put(ROLES + "/{name}").taking(Route.Body.JSON).command("role.set"),
                Route.delete(ROLES + "/{name}").command("role.remove")));
    }
}
