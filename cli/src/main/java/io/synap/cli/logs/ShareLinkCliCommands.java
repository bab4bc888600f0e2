package io.synap.cli.logs;

import static io.synap.cli.logs.LogProjectCliCommands.PROJECT;

import io.synap.cli.command.CliCommandGroup;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.cli.command.CliResultPrinter;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.PasswordPrompt;
import io.synap.cli.command.ServerAddress;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import java.util.LinkedHashMap;
import java.util.Map;

/** The CLI commands for share links. Stateless. */
final class ShareLinkCliCommands {
    private static final CliParameter<Boolean> PASSWORD =
            CliParameter.flag("--password", "", "Protect the link with a password, from a prompt or standard input.");

    private ShareLinkCliCommands() {}

    static CliCommandGroup group() {
        CliCommandGroup shares =
                new CliCommandGroup("share", "Manage share links, which show an analysis without a login.");
        shares.command(
                        "create",
                        "Create a link and print it. It is not shown again.",
                        PROJECT,
                        CliParameter.text("ANALYSIS", "analysis_id", ""))
                .with(
                        CliParameter.text("--name TEXT", "name", "Display name, such as the recipient."),
                        CliParameter.time("--expires-in TIME", "expires_in_ms", "TTL of the link. Default: 7d."),
                        CliParameter.number(
                                "--max-views N", "max_views", "Maximum number of views. Default: no limit."),
                        PASSWORD,
                        CliParameter.bool(
                                "--redact BOOLEAN", "redact", "Redact secrets and personal data. Default: true."))
                .runs(ShareLinkCliCommands::create);
        shares.command("list", "List the links of a project, the newest first.", PROJECT, LogProjectCliCommands.SEARCH)
                .lists(
                        "logs.list_shares",
                        new TableColumns("id")
                                .column("analysis", "analysis_id")
                                .column("status")
                                .column("views")
                                .column("max_views")
                                .column("password", "has_password")
                                .instant("expires", "expires_ms")
                                .column("name"));
        shares.command("revoke", "Revoke a link.", PROJECT, CliParameter.text("ID", "id", ""))
                .calls("logs.revoke_share", CliResultPrinter.done("OK"));
        return shares;
    }

    private static int create(CliInvocation run) {
        CliRequestBuilder request = run.request();
        if (run.has(PASSWORD)) {
            request.text("password", PasswordPrompt.readNew(run.context(), "Password of the link"));
        }
        Map<String, Value> link =
                new LinkedHashMap<>(run.call("logs.create_share", request).members());
        String url = new Value.Structure(link).get("url").text();
        if (url.startsWith("/")) {
            // A server without a configured public address returns only a path, so prepend the address that this CLI
            // connects to.
            url = ServerAddress.firstListening(run.servers()).http(url).toString();
            link.put("url", new Value.Text(url));
        }
        run.output().value(new Value.Structure(link), url);
        return ExitCodes.OK;
    }
}
