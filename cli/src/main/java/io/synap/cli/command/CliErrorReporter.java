package io.synap.cli.command;

import io.synap.cli.output.AnsiStyle;
import io.synap.cli.output.ColorChoice;
import io.synap.client.error.SynapClientException;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.text.FilePaths;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.util.Locale;
import java.util.Objects;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Reports errors on standard error, with a hint, and returns the exit code. Immutable. */
public final class CliErrorReporter {
    private final AnsiStyle style;

    public CliErrorReporter(CliContext context) {
        this.style = GlobalCliOptions.style(ColorChoice.AUTO, context.terminal().err(), context.environment());
    }

    public boolean isColored() {
        return style.isColored();
    }

    /** Reports the failure of a command. */
    public int report(Exception failure, CommandLine line) {
        return switch (failure) {
            case SynapClientException clientError -> report(clientError, clientError.detail(), line);
            case FailedLinesException lines -> report(lines.failure(), String.valueOf(lines.getMessage()), line);
            case ParameterException usageError -> UsageErrorReporter.report(usageError, this);
            case UncheckedIOException io -> report(Objects.requireNonNull(io.getCause()), line);
            case IOException io -> report(io, line);
            case InterruptedException _ -> ExitCodes.INTERRUPTED;
            case IllegalArgumentException usageError ->
                print(line.getErr(), "USAGE " + usageError.getMessage(), helpHint(line), ExitCodes.USAGE);
            default ->
                print(
                        line.getErr(),
                        "INTERNAL " + failure,
                        "this is a bug in the command line; please report it with the command that you used",
                        ExitCodes.FAULT);
        };
    }

    private int report(SynapClientException failure, String detail, CommandLine line) {
        return print(line.getErr(), failure.code() + " " + detail, hintOf(failure), ExitCodes.of(failure));
    }

    private static String hintOf(SynapClientException failure) {
        return failure.is(ErrorCode.UNAUTHENTICATED)
                ? "log in with '--user NAME', or with a key in '--key-file FILE' or SYNAP_KEY"
                : failure.hint();
    }

    private int report(IOException failure, CommandLine line) {
        String message = FilePaths.explain(failure);
        if (failure instanceof NoSuchFileException) {
            return report(new IllegalArgumentException(message, failure), line);
        }
        return isClosedPipe(message) ? ExitCodes.OK : print(line.getErr(), "IO " + message, "", ExitCodes.NEGATIVE);
    }

    /** A reader that closes the pipe, as {@code head} does, is not an error. */
    public static boolean isClosedPipe(String message) {
        String text = message.toLowerCase(Locale.ROOT);
        return text.contains("broken pipe") || text.contains("pipe closed") || text.contains("being closed");
    }

    static String helpHint(CommandLine line) {
        return "'" + line.getCommandSpec().qualifiedName() + " --help' shows the usage";
    }

    int print(PrintWriter err, String message, String hint, int exitCode) {
        err.println(style.red("error:") + " " + message);
        if (!hint.isEmpty()) {
            err.println(style.yellow("hint:") + " " + hint);
        }
        err.flush();
        return exitCode;
    }
}
