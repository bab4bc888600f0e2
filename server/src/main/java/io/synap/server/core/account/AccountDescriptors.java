package io.synap.server.core.account;

import static io.synap.protocol.command.CommonFields.SUCCESS;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.Route.delete;
import static io.synap.protocol.command.Route.get;
import static io.synap.protocol.command.Route.patch;
import static io.synap.protocol.command.Route.post;
import static io.synap.protocol.command.Route.put;
import static io.synap.server.core.account.AccountFields.ALLOWED_IPS;
import static io.synap.server.core.account.AccountFields.API_KEY;
import static io.synap.server.core.account.AccountFields.DONE;
import static io.synap.server.core.account.AccountFields.ENABLED;
import static io.synap.server.core.account.AccountFields.EXPIRES_IN;
import static io.synap.server.core.account.AccountFields.EXPIRES_IN_SECONDS;
import static io.synap.server.core.account.AccountFields.ID;
import static io.synap.server.core.account.AccountFields.IS_ADMIN;
import static io.synap.server.core.account.AccountFields.LOGIN_TOKEN;
import static io.synap.server.core.account.AccountFields.NAME;
import static io.synap.server.core.account.AccountFields.NEW_PASSWORD;
import static io.synap.server.core.account.AccountFields.OLD_PASSWORD;
import static io.synap.server.core.account.AccountFields.PASSWORD;
import static io.synap.server.core.account.AccountFields.PERMISSIONS;
import static io.synap.server.core.account.AccountFields.ROLE;
import static io.synap.server.core.account.AccountFields.ROLES;
import static io.synap.server.core.account.AccountFields.ROLE_INFO;
import static io.synap.server.core.account.AccountFields.USERNAME;
import static io.synap.server.core.account.AccountFields.USER_INFO;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.command.Route;
import java.util.List;

/** The commands on users, API keys, roles and tokens. Immutable. */
public final class AccountDescriptors {
    // These routes have handlers of their own.
    static final Route PASSWORD_ROUTE = post("/auth/users/{username}/password").compatible();

    static final Route ENABLE_ROUTE = post("/auth/users/{username}/enable")
            .compatible()
            .about("Enables a user.")
            .reads(FieldSchema.NONE);

    static final Route DISABLE_ROUTE = post("/auth/users/{username}/disable")
            .compatible()
            .about("Disables a user, also on open connections.")
            .reads(FieldSchema.NONE);

    static final Route ADD_ROLE_ROUTE = post("/auth/users/{username}/roles")
            .compatible()
            .about("Gives a user one more role.")
            .reads(ROLE);

    static final Route REMOVE_ROLE_ROUTE = delete("/auth/users/{username}/roles/{role}")
            .compatible()
            .about("Takes a role from a user.")
            .query(FieldSchema.NONE);

    public static final List<CommandSpec> ALL = List.of(
            // What users may do for themselves.
            command(Permission.READ, "auth.login", "Checks a password and returns a token for the user.")
                    .takes(USERNAME, PASSWORD, optional(EXPIRES_IN_SECONDS))
                    .answers(DONE, LOGIN_TOKEN, EXPIRES_IN, field("user", USER_INFO, "The user."))
                    .withoutLogin()
                    .with(CommandTrait.SIGN_IN)
                    .at(post("/auth/login").compatible()),
            command(Permission.READ, "auth.me", "Returns who the client is and what it may do.")
                    .answers(USER_INFO)
                    .with(CommandTrait.SIGN_IN)
                    .at(get("/auth/me").compatible()),
            change(Permission.READ, "auth.password", "Changes a password. For your own, the present one is needed.")
                    .takes(optional(USERNAME, OLD_PASSWORD), NEW_PASSWORD)
                    .answers(DONE)
                    .retried(RetrySafety.NEVER)
                    .at(PASSWORD_ROUTE),
            command(Permission.READ, "auth.token", "Returns a token for a user of an application.")
                    .takes(USERNAME, PERMISSIONS, optional(EXPIRES_IN_SECONDS))
                    .answers(SUCCESS, LOGIN_TOKEN, EXPIRES_IN)
                    .at(post("/auth/tokens").compatible()),
            change(Permission.READ, "apikey.create", "Creates an API key and returns its secret.")
                    .takes(NAME, optional(USERNAME, PERMISSIONS, ALLOWED_IPS, EXPIRES_IN_SECONDS))
                    .answers(DONE, field("key", API_KEY, "The API key with its secret."))
                    .retried(RetrySafety.NEVER)
                    .at(post("/auth/keys").compatible()),
            command(Permission.READ, "apikey.list", "Lists the client's API keys; for administrators, all.")
                    .answers(SUCCESS, array("keys", API_KEY, "The API keys, without their secrets."))
                    .at(get("/auth/keys").compatible()),
            change(Permission.READ, "apikey.remove", "Removes an API key.")
                    .takes(ID)
                    .answers(DONE)
                    .retried(RetrySafety.NEVER)
                    .at(delete("/auth/keys/{id}").compatible()),
            change(Permission.ADMIN, "user.create", "Creates a user.")
                    .takes(USERNAME, optional(PASSWORD, ROLES, PERMISSIONS, IS_ADMIN))
                    .answers(DONE)
                    .at(post("/auth/users").compatible()),
            command(Permission.ADMIN, "user.list", "Lists all users.")
                    .answers(SUCCESS, array("users", USER_INFO, "The users."))
                    .at(get("/auth/users").compatible()),
            command(Permission.ADMIN, "user.get", "Returns a user.")
                    .takes(USERNAME)
                    .answers(USER_INFO)
                    .at(get("/auth/users/{username}").compatible()),
            change(Permission.ADMIN, "user.change", "Changes the rights of a user, or enables or disables it.")
                    .takes(USERNAME, optional(ROLES, PERMISSIONS, ENABLED))
                    .answers(DONE)
                    .pathVariables(ROLE)
                    .at(patch("/auth/users/{username}").compatible())
                    .at(ENABLE_ROUTE)
                    .at(DISABLE_ROUTE)
                    .at(ADD_ROLE_ROUTE)
                    .at(REMOVE_ROLE_ROUTE),
            change(Permission.ADMIN, "user.remove", "Removes a user with its API keys.")
                    .takes(USERNAME)
                    .answers(DONE)
                    .at(delete("/auth/users/{username}").compatible()),
            command(Permission.ADMIN, "role.list", "Lists all roles.")
                    .answers(SUCCESS, array("roles", ROLE_INFO, "The roles."))
                    .at(get("/auth/roles").compatible()),
            change(Permission.ADMIN, "role.set", "Creates or replaces a role.")
                    .takes(NAME, optional(PERMISSIONS))
                    .answers(DONE)
                    .at(put("/auth/roles/{name}").compatible()),
            change(Permission.ADMIN, "role.remove", "Removes a role that no user has.")
                    .takes(NAME)
                    .answers(DONE)
                    .at(delete("/auth/roles/{name}").compatible()));

    private AccountDescriptors() {}

    private static CommandSpec command(Permission permission, String name, String summary) {
        return CommandSpec.other(CommandFamily.SERVER, permission, name, summary)
                .with(CommandTrait.ON_LEADER);
    }

    /** One that changes accounts. Users manage their own at the price of any other request. */
    private static CommandSpec change(Permission permission, String name, String summary) {
        return command(permission, name, summary)
                .flagged(CommandFlag.WRITE)
                .counts(permission == Permission.ADMIN ? RateLimitClass.EXPENSIVE : RateLimitClass.GENERAL);
    }
}
