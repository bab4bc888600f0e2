package io.synap.cli.account;

import static io.synap.cli.command.CliResultPrinter.done;
import static io.synap.cli.command.CliResultPrinter.result;
import static io.synap.cli.command.CliResultPrinter.rows;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.PasswordPrompt;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The CLI commands for users, API keys and roles. A parameter is declared with its synopsis, its request field (empty
 * if it is not sent automatically) and its help text. Stateless.
 */
public final class AccountCliCommands {
    private static final CliResultPrinter MESSAGE_PRINTER =
            done(response -> response.get("message").text());

    private static final CliParameter<String> NAME = CliParameter.text("NAME", "username", "");
    private static final CliParameter<List<String>> ROLES = CliParameter.texts(
            "--role ROLE", "roles", "A role, such as admin, operator, writer or reader; can be repeated.");
    private static final CliParameter<List<String>> GRANTS = CliParameter.texts(
            "--grant RESOURCE=ACTIONS",
            "",
            "A permission, such as queue:jobs-*=read,write or kv=read; can be repeated. Actions: watch, read, write,"
                    + " configure, admin, all; inspect for queues; -@dangerous for *.");
    private static final CliParameter<String> ROLE = CliParameter.text("NAME", "name", "");
    private static final CliParameter<String> KEY_NAME = CliParameter.text("NAME", "name", "Describes the key.");
    private static final CliParameter<String> OWNER =
            CliParameter.text("--owner USER", "username", "The owner, whose permissions limit the key; default: you.");
    private static final CliParameter<List<String>> NETWORKS = CliParameter.texts(
            "--from NETWORK", "allowed_ips", "Allowed client addresses, such as 10.0.0.0/8; can be repeated.");
    private static final CliParameter<Duration> EXPIRES =
            CliParameter.time("--expires TIME", "", "TTL of the key, such as 30d; default: no expiry.");
    private static final CliParameter<String> ID = CliParameter.text("ID", "id", "");

    private AccountCliCommands() {}

    public static CliCommandGroup users() {
        CliCommandGroup users = new CliCommandGroup("user", "Manage users.");
        users.command(
                        "add",
                        "Create a user. Prompts for the password, or reads it from standard input.",
                        NAME,
                        ROLES,
                        GRANTS)
                .runs(invocation -> MESSAGE_PRINTER.print(
                        invocation,
                        invocation.call(
                                "user.create",
                                requestWithGrants(invocation)
                                        .text(
                                                "password",
                                                PasswordPrompt.readNew(
                                                        invocation.context(), "Password of the user")))));
        users.command("list", "List users.")
                .calls(
                        "user.list",
                        rows(
                                "users",
                                new TableColumns("username", "enabled")
                                        .column("roles", "roles", AccountCliCommands::joinWithCommas)
                                        .column("permissions", "permissions", AccountCliCommands::formatPermissions)));
        users.command("show", "Show a user.", NAME).calls("user.get", result());
        users.command("remove", "Remove a user with its API keys.", NAME).calls("user.remove", MESSAGE_PRINTER);
        users.command(
                        "password",
                        "Change a password. Prompts for it, or reads standard input; to change your own, put the"
                                + " current password on the first line.",
                        CliParameter.text("[NAME]", "username", "Default: your own."))
                .runs(AccountCliCommands::changePassword);
        users.command("grant", "Replace a user's roles, permissions or both.", NAME, ROLES, GRANTS)
                .runs(invocation -> MESSAGE_PRINTER.print(
                        invocation, invocation.call("user.change", requestWithGrants(invocation))));
        users.command("enable", "Enable a user.", NAME)
                .runs(invocation -> MESSAGE_PRINTER.print(
                        invocation,
                        invocation.call("user.change", invocation.request().flag("enabled", true))));
        users.command("disable", "Disable a user. This also applies to open connections.", NAME)
                .runs(invocation -> MESSAGE_PRINTER.print(
                        invocation,
                        invocation.call("user.change", invocation.request().flag("enabled", false))));
        users.command("me", "Show your identity and permissions.").calls("auth.me", result());
        return users;
    }

    public static CliCommandGroup keys() {
        CliCommandGroup keys = new CliCommandGroup("key", "Manage API keys.");
        keys.command(
                        "add",
                        "Create an API key, and print it. It is not shown again.",
                        KEY_NAME,
                        OWNER,
                        GRANTS,
                        NETWORKS,
                        EXPIRES)
                .runs(invocation -> {
                    CliRequestBuilder request = requestWithGrants(invocation);
                    invocation.find(EXPIRES).ifPresent(time -> request.number("expires_in_seconds", time.toSeconds()));
                    Value created = invocation.call("apikey.create", request);
                    invocation
                            .output()
                            .value(created, created.get("key").get("key").text());
                    return ExitCodes.OK;
                });
        keys.command("list", "List your API keys. Administrators see all keys.")
                .calls(
                        "apikey.list",
                        rows(
                                "keys",
                                new TableColumns("id", "name")
                                        .column("owner", "username")
                                        .column("expires", "expires_at")
                                        .column("from", "allowed_ips", AccountCliCommands::joinWithCommas)
                                        .column("permissions", "permissions", AccountCliCommands::formatPermissions)));
        keys.command("remove", "Remove an API key.", ID).calls("apikey.remove", MESSAGE_PRINTER);
        return keys;
    }

    public static CliCommandGroup roles() {
        CliCommandGroup roles = new CliCommandGroup("role", "Manage roles.");
        roles.command("list", "List roles.")
                .calls(
                        "role.list",
                        rows(
                                "roles",
                                new TableColumns("name")
                                        .column("built in", "built_in")
                                        .column("permissions", "permissions", AccountCliCommands::formatPermissions)));
        roles.command("set", "Create or replace a role.", ROLE, GRANTS)
                .runs(invocation ->
                        MESSAGE_PRINTER.print(invocation, invocation.call("role.set", requestWithGrants(invocation))));
        roles.command("remove", "Remove a role that is not assigned to any user.", ROLE)
                .calls("role.remove", MESSAGE_PRINTER);
        return roles;
    }

    private static Value joinWithCommas(Value texts) {
        return new Value.Text(texts.elements().stream().map(Value::text).collect(Collectors.joining(", ")));
    }

    /** Formats permissions in the syntax of {@code --grant}, with one action per entry. */
    private static Value formatPermissions(Value grants) {
        return new Value.Text(grants.elements().stream()
                .map(grant ->
                        grant.get("resource").text() + "=" + grant.get("action").text())
                .collect(Collectors.joining(" ")));
    }

    /** The request with the permissions of {@code --grant}. */
    private static CliRequestBuilder requestWithGrants(CliInvocation invocation) {
        CliRequestBuilder request = invocation.request();
        invocation
                .find(GRANTS)
                .ifPresent(grants -> request.objects(
                        "permissions",
                        grants.stream().map(AccountCliCommands::parseGrant).toList()));
        return request;
    }

    private static CliRequestBuilder parseGrant(String text) {
        int equals = text.lastIndexOf('=');
        if (equals < 1) {
            throw new IllegalArgumentException(
                    "'" + text + "' is not a valid permission; use RESOURCE=ACTIONS, such as queue:jobs-*=read,write");
        }
        return new CliRequestBuilder()
                .text("resource", text.substring(0, equals))
                .texts("actions", List.of(text.substring(equals + 1).split(",", -1)));
    }

    private static int changePassword(CliInvocation invocation) {
        CliRequestBuilder request = invocation.request();
        Value currentUser = invocation.call("auth.me", new CliRequestBuilder()).get("username");
        // Changing one's own password requires the current one.
        if (!request.has("username") || invocation.firstArgument().equals(currentUser.text())) {
            request.text("old_password", PasswordPrompt.read(invocation.context(), "Current password"));
        }
        request.text("new_password", PasswordPrompt.readNew(invocation.context(), "New password"));
        return MESSAGE_PRINTER.print(invocation, invocation.call("auth.password", request));
    }
}
