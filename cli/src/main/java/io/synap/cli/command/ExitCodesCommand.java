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
                "1", "Not found, or the answer is no: a missing key, a condition that was not met, no subscriber.");
        MEANINGS.put("2", "Wrong command line or invalid request.");
        MEANINGS.put("3", "The state of the server does not allow it: a lost lease, a wrong type, a name that exists.");
        MEANINGS.put("4", "No server was reached, or it is at a limit; nothing happened.");
        MEANINGS.put("5", "Unknown result: the connection was lost, or no answer came in time.");
        MEANINGS.put("6", "The server or this program failed.");
        MEANINGS.put("130", "Interrupted (Ctrl-C).");
    }

    private ExitCodesCommand() {}

    public static CliCommand command() {
        return new CliCommand("exit-codes", "List the exit codes of commands to a server.")
                .usage(help -> help.exitCodeListHeading("%nExit codes:%n").exitCodeList(MEANINGS))
                .runs(ExitCodesCommand::run);
    }

    private static int run(CliInvocation run) {
        List<Value> rows = MEANINGS.entrySet().stream()
                .map(each -> new CliResultBuilder()
                        .number("code", Long.parseLong(each.getKey()))
                        .text("meaning", each.getValue())
                        .make())
                .toList();
        run.output().rows(List.of("code", "meaning"), rows);
        return ExitCodes.OK;
    }
}
