package io.synap.server.core.command;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RateLimitClass;
import java.util.List;

/** The commands of the performance monitor, part of {@link CommandCatalogue}. */
public final class PerformanceCommandCatalogue {
    /** What the overview, the summary and the report start with. */
    public static final String HEAD =
            "status:string time_ms:integer window_ms:integer requests:integer requests_per_second:number"
                    + " faults:integer";

    public static final String OVERVIEW = HEAD + " resources:array findings:array operations:array history:array";

    static final List<CommandSpec> ALL = List.of(
            read("get", "Returns the use of resources, the durations of operations, and what is over its threshold.")
                    .answers(OVERVIEW),
            read("report", "Returns a report on the performance of the server, as JSON or HTML.")
                    .unnamed(),
            read("list_baselines", "Lists the baselines of operations.").answers("baselines:array"),
            change("set_baseline", "Sets the usual mean duration of an operation.")
                    .takes("operation:string mean_ms:number")
                    .answers("operation:string mean_ms:number source:string"),
            change("capture_baselines", "Makes the present mean durations the baselines.")
                    .takes("operation?:string")
                    .answers("baselines:array"),
            change("reset_baselines", "Removes baselines that were set or captured.")
                    .takes("operation?:string")
                    .answers("removed:integer"),
            read("list_metrics", "Lists the custom metrics with their series.").answers("metrics:array"),
            command(
                            Permission.WRITE,
                            "record_metric",
                            "Adds to a custom counter, sets a gauge, or counts values in a histogram.")
                    .takes("name:string type:string value?:number values?:array labels?:object help?:string"
                            + " buckets?:array")
                    .answers("name:string value:number count?:integer"),
            command(Permission.ADMIN, "delete_metric", "Deletes a custom metric with all its series.")
                    .takes("name:string")
                    .answers("deleted:boolean"));

    private PerformanceCommandCatalogue() {}

    /** It needs the same permission as the metrics. */
    private static CommandSpec read(String verb, String summary) {
        return command(Permission.READ, verb, summary).with(CommandTrait.ON_ALL_NAMES);
    }

    /** It changes the stored baselines. */
    private static CommandSpec change(String verb, String summary) {
        return command(Permission.ADMIN, verb, summary).flagged(CommandFlag.WRITE);
    }

    private static CommandSpec command(Permission permission, String verb, String summary) {
        return CommandSpec.other(CommandFamily.SERVER, permission, "performance." + verb, summary)
                .counts(RateLimitClass.GENERAL);
    }
}
