package io.synap.cli.audit;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliPageFetcher;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.output.PlainTextFormatter;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import io.synap.protocol.command.AuditRule;
import io.synap.protocol.text.Times;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Lists the audit log, and prints the restore command for the moment before its latest destructive event. Stateless. */
public final class AuditCliCommand {
    private static final TableColumns COLUMNS = new TableColumns()
            .column("time", "time_ms", millis -> new Value.Text(format(millis)))
            .column("type")
            .column("user")
            .column("address")
            .column("count")
            .column("details", "details", AuditCliCommand::describe);

    private AuditCliCommand() {}

    public static CliCommand command() {
        return new CliCommand(
                        "audit",
                        "List who flushed, purged, deleted or administered what, newest first.",
                        CliParameter.text("--type TYPE", "type", "Only events of this type, such as kv.flushall."),
                        CliParameter.text("--by USER", "user", "Only events of this user."),
                        CliParameter.flag("--destructive", "destructive", "Only events that have removed data."),
                        CliPageFetcher.LIMIT)
                .runs(AuditCliCommand::list);
    }

    private static int list(CliInvocation run) {
        List<Value> events = new ArrayList<>();
        boolean hasMore = CliPageFetcher.forEach(run, "audit.list", run::request, events::add);
        COLUMNS.print(run.output(), events);
        CliPageFetcher.noteIfTruncated(hasMore, run.output());
        if (!run.output().isJson()) {
            // Programs delete keys all day, and that must not hide the restore command for a flush or a purge.
            noteLatest(run, events.stream().filter(event -> !isKeyDeletion(event)));
            noteLatest(run, events.stream().filter(AuditCliCommand::isKeyDeletion));
        }
        return ExitCodes.OK;
    }

    private static boolean isKeyDeletion(Value event) {
        return event.get("type").text().equals(AuditRule.KEY_DELETION.type());
    }

    /** Merged events are written late, so the first one in the list need not be the latest. */
    private static void noteLatest(CliInvocation run, Stream<Value> events) {
        events.filter(event -> event.get("destructive").isTrue())
                .max(Comparator.comparingLong(event -> event.get("time_ms").integer()))
                .ifPresent(event -> run.output().note(restoreHint(run, event)));
    }

    private static String restoreHint(CliInvocation run, Value event) {
        return "To restore the data as it was before the latest "
                + event.get("type").text()
                + ", run this on the server's machine:\n  synap restore " + dataFolders(run, event) + " --until '"
                + format(event.get("restore_until_ms")) + "' --data before";
    }

    private static String dataFolders(CliInvocation run, Value event) {
        if (!event.get("details").get("shard_group").isNull()) {
            return "DATA_FOLDER_OF_EACH_GROUP...";
        }
        Value undo = run.call("info", new CliRequestBuilder()).get("undo");
        return (undo.isNull() ? undo : undo.get("data_folder"))
                .textIfAny()
                .map(folder -> folder.matches("[\\w./-]+") ? folder : "'" + folder.replace("'", "'\\''") + "'")
                .orElse("DATA_FOLDER");
    }

    private static String format(Value millis) {
        return Times.format(millis.integer(), ZoneId.systemDefault());
    }

    private static Value describe(Value details) {
        return new Value.Text(details.members().entrySet().stream()
                .map(detail -> detail.getKey() + "=" + PlainTextFormatter.of(detail.getValue()))
                .collect(Collectors.joining(" ")));
    }
}
