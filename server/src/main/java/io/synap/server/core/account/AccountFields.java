package io.synap.server.core.account;

import static io.synap.protocol.command.CommonFields.MESSAGE;
import static io.synap.protocol.command.CommonFields.SUCCESS;
import static io.synap.protocol.command.Field.array;
import static io.synap.protocol.command.Field.flag;
import static io.synap.protocol.command.Field.integer;
import static io.synap.protocol.command.Field.string;
import static io.synap.protocol.command.FieldSchema.optional;
import static io.synap.protocol.command.FieldSchema.type;
import static io.synap.protocol.command.JsonType.STRING;

import io.synap.protocol.command.Field;
import io.synap.protocol.command.FieldSchema;

/** The fields of the commands on users, API keys, roles and tokens. Immutable. */
final class AccountFields {
    // Arguments.
    static final Field TOKEN = string("token", "An API key or a token.");
    static final Field USER = string("user", "The name of the user.");
    static final Field PASSWORD = string("password", "The password.");
    static final Field AUTH_PASSWORD = PASSWORD.about("The password of the user.");
    static final Field USERNAME = string("username", "The name of the user.");
    static final Field EXPIRES_IN_SECONDS =
            integer("expires_in_seconds", "The seconds until it expires.").atLeast(1);
    static final Field ROLES = array("roles", STRING, "The names of the user's roles.");
    static final Field IS_ADMIN = flag("is_admin", "Whether the user may do everything.");
    static final Field ENABLED = flag("enabled", "Whether it can be used to log in.");
    static final Field RESOURCE = string(
            "resource",
            "kv, queue, stream, pubsub, logs, replay, admin or *, and after a colon a pattern of names, such as"
                    + " kv:shop:*.");
    private static final Field ACTION = string(
            "action", "read, write, configure, admin or all; inspect for queues; -@dangerous for the resource *.");
    static final Field OLD_PASSWORD =
            string("old_password", "The present password. Users need it to change their own.");
    static final Field NEW_PASSWORD = string("new_password", "The password.");
    static final Field ACTIONS = array("actions", STRING, "Several actions, in place of action.");
    static final Field NAME = string("name", "Its name.");
    static final Field ALLOWED_IPS =
            array("allowed_ips", STRING, "The addresses and networks from which the key can be used; empty for all.");
    static final Field ID = string("id", "The id of the API key.");
    static final Field ROLE = string("role", "The name of a role.");

    // Members of results.
    static final Field LOGIN_TOKEN = TOKEN.about("The token, for the header Authorization: Bearer.");
    static final Field EXPIRES_IN = integer("expires_in", "The seconds until it expires.");

    // Objects, and groups of fields.
    private static final FieldSchema GRANT = type("Grant", RESOURCE, optional(ACTION, ACTIONS));
    static final Field PERMISSIONS = array("permissions", GRANT, "What is allowed.");
    static final FieldSchema DONE = FieldSchema.of(SUCCESS, MESSAGE);
    private static final FieldSchema PERMISSION = type("Permission", RESOURCE, ACTION);
    private static final Field USER_PERMISSIONS = array("permissions", PERMISSION, "What is allowed.");
    static final FieldSchema USER_INFO = type("User", USERNAME, ROLES, IS_ADMIN, ENABLED, USER_PERMISSIONS);
    static final FieldSchema API_KEY = type(
            "ApiKey",
            ID,
            NAME,
            USERNAME,
            USER_PERMISSIONS,
            ALLOWED_IPS,
            ENABLED,
            string("created_at", "The time of its creation, in ISO 8601."),
            optional(
                    string("expires_at", "The time of its expiry, in ISO 8601.").orNull(),
                    string("key", "The secret. It is shown only once.")));
    static final FieldSchema ROLE_INFO = type(
            "Role",
            NAME,
            USER_PERMISSIONS,
            flag("built_in", "Whether the role belongs to the server, and cannot be changed."));

    private AccountFields() {}
}
