package io.synap.cli.command;

import io.synap.cli.output.CliResultBuilder;
import io.synap.client.wire.Value;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Lists the exit codes. Stateless. */
public final class ExitCodesCommand {
    private static final Map<String, String> MEANINGS = new LinkedHashMap<>();

    static {
        MEANINGS.put("0", "Successful.");
        MEANINGS.put(
                "1", "Not found, or a negative result: a missing key, a condition that was not met, no subscriber.");
        MEANINGS.put("2", "Wrong command line or invalid request.");
        MEANINGS.put("3", "Rejected because of the server's state: a lost lease, a wrong type, a duplicate name.");
        MEANINGS.put("4", "Server unreachable or at a resource limit; the request had no effect.");
        MEANINGS.put("5", "Unknown result: the connection was lost, or the request timed out.");
        MEANINGS.put("6", "The server or this program failed.");
        MEANINGS.put("130", "Interrupted (Ctrl-C).");
    }

    private ExitCodesCommand() {}

    public static CliCommand command() {
        return new CliCommand("exit-codes", "List the exit codes of the client commands.")
                .usage(help -> help.exitCodeListHeading("%nExit codes:%n").exitCodeList(MEANINGS))
                .runs(ExitCodesCommand::run);
    }

    private static int run(CliInvocation run) {
        List<Value> rows = MEANINGS.entrySet().stream()
                .map(each -> new CliResultBuilder()
                        .number("code", Long.parseLong(each.getKey()))
                        .text("meaning", each.getValue())
                        .build())
                .toList();
        run.output().rows(List.of("code", "meaning"), rows);
        return ExitCodes.OK;
    }
}
