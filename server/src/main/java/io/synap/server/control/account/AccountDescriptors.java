package io.synap.server.control.account;

import static io.synap.protocol.command.CommonCommandFields.MESSAGE;
import static io.synap.protocol.command.CommonCommandFields.SUCCESS;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.field;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.STRING;

import io.synap.protocol.command.ApiDialect;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandGroup;
import io.synap.protocol.command.CommandRoute;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.command.Spelling.Format;

/**
 * Declares the commands, HTTP routes and fields for managing users, API keys, roles and tokens. Immutable.
 *
 * <p>Fields are declared as the hivellm/synap-compatible API names them. {@code canonically} gives a field's name and
 * description in Synap's own (canonical) API, along with the format from which it is converted.
 */
public final class AccountDescriptors {
    // Arguments.
    static final Field TOKEN = string("token", "An API key or a token.");
    static final Field USER = string("user", "The name of the user.");
    static final Field PASSWORD = string("password", "The password.");
    static final Field AUTH_PASSWORD = PASSWORD.about("The password of the user.");
    static final Field USERNAME = string("username", "The name of the user.");
    static final Field EXPIRES_IN_SECONDS = integer("expires_in_seconds", "The TTL in seconds.")
            .atLeast(1)
            .withCanonicalName("expires_in_ms", Format.SECONDS, "The TTL in milliseconds; a multiple of 1000.");
    private static final Field ROLES = array("roles", STRING, "The names of the user's roles.");
    static final Field IS_ADMIN = flag("is_admin", "Whether the user may do everything.");
    static final Field ENABLED = flag("enabled", "Whether the user or API key can authenticate.");
    static final Field RESOURCE = string(
            "resource",
            "kv, queue, stream, pubsub, logs, replay, sessions, admin or *, and after a colon a pattern of names, such"
                    + " as kv:shop:*.");
    static final Field ACTION = string(
            "action",
            "watch, read, write, configure, admin or all; inspect for queues; -@dangerous for the resource *.");
    static final Field OLD_PASSWORD =
            string("old_password", "The current password. Users need it to change their own.");
    static final Field NEW_PASSWORD = string("new_password", "The password.");
    static final Field ACTIONS = array("actions", STRING, "Several actions, instead of action.");
    static final Field NAME = string("name", "The name of the API key or role.");
    static final Field ALLOWED_IPS =
            array("allowed_ips", STRING, "The addresses and networks from which the key can be used; empty for all.");
    private static final Field ID = string("id", "The id of the API key.");
    static final Field ROLE = string("role", "The name of a role.");

    static final Field ISSUER = string(
            "issuer",
            "Who has issued the tokens: own (requested by the caller), oidc, or secret (signed with the token"
                    + " secret).");

    // Response fields.
    static final Field ISSUED_BY =
            string("issued_by", "For the issuer own: the user or key that has requested the token, and can revoke it.");
    static final Field MISSING_CLAIMS = array(
            "missing_claims",
            type(
                    "MissingClaim",
                    string("resource", "The resource of the rule, as it is configured."),
                    string("claim", "The claim that the rule names."),
                    string("reason", "Why the claim has yielded no value.")),
            "For a token of the identity provider: the rules of auth.oidc.grants that have found no claim.");
    static final Field SECONDS_LEFT = integer("expires_in", "The seconds until the token expires.");
    private static final Field LOGIN_TOKEN = TOKEN.about("The token, for the header Authorization: Bearer.");
    private static final Field EXPIRES_IN = integer("expires_in", "The TTL in seconds.")
            .withCanonicalName("expires_in_ms", Format.SECONDS, "The TTL of the token.");

    // Objects, and groups of fields.
    private static final FieldSchema GRANT = type("Grant", RESOURCE, optional(ACTION, ACTIONS));
    static final Field PERMISSIONS = array("permissions", GRANT, "The granted permissions.");
    private static final FieldSchema SUCCESS_RESPONSE = FieldSchema.of(SUCCESS, MESSAGE);
    private static final FieldSchema PERMISSION = type("Permission", RESOURCE, ACTION);
    private static final Field USER_PERMISSIONS = array("permissions", PERMISSION, "The granted permissions.");
    private static final FieldSchema USER_INFO = type("User", USERNAME, ROLES, IS_ADMIN, ENABLED, USER_PERMISSIONS);
    private static final FieldSchema API_KEY = type(
            "ApiKey",
            ID,
            NAME,
            USERNAME,
            USER_PERMISSIONS,
            ALLOWED_IPS,
            ENABLED,
            string("created_at", "The creation time of the key, in ISO 8601.")
                    .withCanonicalName("created_ms", Format.ISO_8601, "The creation time of the key."),
            optional(
                    string("expires_at", "The expiry time of the key, in ISO 8601.")
                            .orNull()
                            .withCanonicalName("expires_ms", Format.ISO_8601, "The expiry time of the key."),
                    string("key", "The secret. It is shown only once.")));
    private static final FieldSchema ROLE_INFO = type(
            "Role",
            NAME,
            USER_PERMISSIONS,
            flag("built_in", "Whether the role belongs to the server, and cannot be changed."));

    // These routes have handlers of their own.
    static final CommandRoute PASSWORD_ROUTE = inBothApis(CommandRoute.post("/auth/users/{username}/password"));

    static final CommandRoute ENABLE_ROUTE = inBothApis(CommandRoute.post("/auth/users/{username}/enable"))
            .withSummary("Enables a user.")
            .requestBody(FieldSchema.NONE);

    static final CommandRoute DISABLE_ROUTE = inBothApis(CommandRoute.post("/auth/users/{username}/disable"))
            .withSummary("Disables a user, also on open connections.")
            .requestBody(FieldSchema.NONE);

    static final CommandRoute ADD_ROLE_ROUTE = inBothApis(CommandRoute.post("/auth/users/{username}/roles"))
            .withSummary("Grants a role to a user.")
            .requestBody(ROLE);

    static final CommandRoute REMOVE_ROLE_ROUTE = inBothApis(CommandRoute.delete("/auth/users/{username}/roles/{role}"))
            .withSummary("Revokes a role from a user.")
            .query(FieldSchema.NONE);

    public static final CommandGroup ALL = new CommandGroup(CommandFamily.SERVER);

    // Self-service commands, which need no administrator permission.
    static final CommandSpec AUTH_LOGIN = leaderCommand(
                    Permission.READ, "auth.login", "Checks a password and returns a token for the user.")
            .takes(USERNAME, PASSWORD, optional(EXPIRES_IN_SECONDS))
            .returns(SUCCESS_RESPONSE, LOGIN_TOKEN, EXPIRES_IN, field("user", USER_INFO, "The user."))
            .withoutLogin()
            .with(CommandTrait.SIGN_IN)
            .route(inBothApis(CommandRoute.post("/auth/login")));
    static final CommandSpec AUTH_LOGOUT = writeCommand(
                    Permission.READ, "auth.logout", "Revokes the token of this request, which closes its connections.")
            .returns(SUCCESS_RESPONSE)
            .withRetrySafety(RetrySafety.NEVER)
            .route(inBothApis(CommandRoute.post("/auth/logout")));
    static final CommandSpec AUTH_ME = leaderCommand(
                    Permission.READ, "auth.me", "Returns who the client is and what it may do.")
            .returns(
                    USER_INFO,
                    optional(
                            ISSUER.about("For a token that auth.disconnect can revoke: own, oidc or secret."),
                            ISSUED_BY,
                            MISSING_CLAIMS))
            .with(CommandTrait.SIGN_IN)
            .route(inBothApis(CommandRoute.get("/auth/me")));
    static final CommandSpec CHANGE_PASSWORD = writeCommand(
                    Permission.READ, "auth.password", "Changes a password. For your own, the current one is needed.")
            .takes(optional(USERNAME, OLD_PASSWORD), NEW_PASSWORD)
            .returns(SUCCESS_RESPONSE)
            .withRetrySafety(RetrySafety.NEVER)
            .route(PASSWORD_ROUTE);
    static final CommandSpec AUTH_TOKEN = leaderCommand(
                    Permission.READ, "auth.token", "Returns a token for a user of an application.")
            .takes(USERNAME, PERMISSIONS, optional(EXPIRES_IN_SECONDS))
            .returns(SUCCESS, LOGIN_TOKEN, EXPIRES_IN)
            .route(inBothApis(CommandRoute.post("/auth/tokens")));
    static final CommandSpec AUTH_DISCONNECT = writeCommand(
                    Permission.WRITE,
                    "auth.disconnect",
                    "Revokes the tokens of an application's user, which closes their connections.")
            .inDomain(PermissionDomain.SESSIONS)
            .takes(USERNAME, ISSUER)
            .returns(SUCCESS_RESPONSE)
            .withRetrySafety(RetrySafety.NEVER)
            .route(inBothApis(CommandRoute.post("/auth/disconnect")));
    static final CommandSpec APIKEY_CREATE = writeCommand(
                    Permission.READ, "apikey.create", "Creates an API key and returns its secret.")
            .takes(NAME, optional(USERNAME, PERMISSIONS, ALLOWED_IPS, EXPIRES_IN_SECONDS))
            .returns(SUCCESS_RESPONSE, field("key", API_KEY, "The API key with its secret."))
            .withRetrySafety(RetrySafety.NEVER)
            .route(inBothApis(CommandRoute.post("/auth/keys")));
    static final CommandSpec APIKEY_LIST = leaderCommand(
                    Permission.READ, "apikey.list", "Lists the client's API keys; for administrators, all.")
            .returns(SUCCESS, array("keys", API_KEY, "The API keys, without their secrets."))
            .route(inBothApis(CommandRoute.get("/auth/keys").paginating("keys")));
    static final CommandSpec APIKEY_REMOVE = writeCommand(Permission.READ, "apikey.remove", "Removes an API key.")
            .takes(ID)
            .returns(SUCCESS_RESPONSE)
            .withRetrySafety(RetrySafety.NEVER)
            .route(inBothApis(CommandRoute.delete("/auth/keys/{id}")));
    static final CommandSpec USER_CREATE = writeCommand(Permission.ADMIN, "user.create", "Creates a user.")
            .takes(USERNAME, optional(PASSWORD, ROLES, PERMISSIONS, IS_ADMIN))
            .returns(SUCCESS_RESPONSE)
            .route(inBothApis(CommandRoute.post("/auth/users")));
    static final CommandSpec USER_LIST = leaderCommand(Permission.ADMIN, "user.list", "Lists all users.")
            .returns(SUCCESS, array("users", USER_INFO, "The users."))
            .route(inBothApis(CommandRoute.get("/auth/users").paginating("users")));
    static final CommandSpec USER_GET = leaderCommand(Permission.ADMIN, "user.get", "Returns a user.")
            .takes(USERNAME)
            .returns(USER_INFO)
            .route(inBothApis(CommandRoute.get("/auth/users/{username}")));
    static final CommandSpec USER_CHANGE = writeCommand(
                    Permission.ADMIN, "user.change", "Changes the permissions of a user, or enables or disables it.")
            .takes(USERNAME, optional(ROLES, PERMISSIONS, ENABLED))
            .returns(SUCCESS_RESPONSE)
            .pathVariables(ROLE)
            .route(inBothApis(CommandRoute.patch("/auth/users/{username}")))
            .route(ENABLE_ROUTE)
            .route(DISABLE_ROUTE)
            .route(ADD_ROLE_ROUTE)
            .route(REMOVE_ROLE_ROUTE);
    static final CommandSpec USER_REMOVE = writeCommand(
                    Permission.ADMIN, "user.remove", "Removes a user with its API keys.")
            .takes(USERNAME)
            .returns(SUCCESS_RESPONSE)
            .route(inBothApis(CommandRoute.delete("/auth/users/{username}")));
    static final CommandSpec ROLE_LIST = leaderCommand(Permission.ADMIN, "role.list", "Lists all roles.")
            .returns(SUCCESS, array("roles", ROLE_INFO, "The roles."))
            .route(inBothApis(CommandRoute.get("/auth/roles").paginating("roles")));
    static final CommandSpec ROLE_SET = writeCommand(Permission.ADMIN, "role.set", "Creates or replaces a role.")
            .takes(NAME, optional(PERMISSIONS))
            .returns(SUCCESS_RESPONSE)
            .route(inBothApis(CommandRoute.put("/auth/roles/{name}")));
    static final CommandSpec ROLE_REMOVE = writeCommand(
                    Permission.ADMIN, "role.remove", "Removes a role that no user has.")
            .takes(NAME)
            .returns(SUCCESS_RESPONSE)
            .route(inBothApis(CommandRoute.delete("/auth/roles/{name}")));

    private AccountDescriptors() {}

    /** Account routes use the format of the hivellm/synap-compatible API, and also belong to the canonical API. */
    private static CommandRoute inBothApis(CommandRoute route) {
        return route.inDialect(ApiDialect.SHORT).withPrefixAlias();
    }

    /** Declares a command that executes on the Raft leader, and registers it in {@link #ALL}. */
    private static CommandSpec leaderCommand(Permission permission, String name, String summary) {
        return ALL.declare(permission, name, summary).with(CommandTrait.ON_LEADER);
    }

    /** Declares a command that changes accounts. Only the admin commands count as expensive for rate limiting. */
    private static CommandSpec writeCommand(Permission permission, String name, String summary) {
        return leaderCommand(permission, name, summary)
                .with(CommandTrait.CHANGES_ACCOUNTS)
                .flagged(RedisCommandFlag.WRITE)
                .rateLimitedAs(permission == Permission.ADMIN ? RateLimitClass.EXPENSIVE : RateLimitClass.GENERAL);
    }
}
