package io.synap.cli.logs;

import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import java.util.List;
import java.util.Map;

/** The options that define a custom log format. Stateless. */
public final class LogFormatOptions {
    public static final CliParameter<String> PATTERN = CliParameter.text(
            "--pattern PATTERN", "pattern", "Layout of a line, such as '%%{time} [%%{level}] %%{message}'.");
    public static final CliParameter<Map<String, String>> FIELDS = CliParameter.pairs(
            "--field ROLE=NAME", "fields", "Field of JSON, logfmt or CSV, such as time=when; can be repeated.");
    public static final CliParameter<String> TIME_LAYOUT = CliParameter.text(
            "--time-layout LAYOUT", "time_layout", "Timestamp layout in strftime syntax; default: auto-detected.");
    public static final CliParameter<String> ENTRY_START = CliParameter.text(
            "--entry-start PATTERN", "entry_start", "Pattern for the first line of a multiline entry.");
    public static final CliParameter<Map<String, String>> LEVELS = CliParameter.pairs(
            "--level NAME=LEVEL", "levels", "Map a custom level name, such as E7=error; can be repeated.");
    public static final List<CliParameter<?>> ALL = List.of(PATTERN, FIELDS, TIME_LAYOUT, ENTRY_START, LEVELS);

    private LogFormatOptions() {}

    public static boolean anyPresent(CliInvocation run) {
        return ALL.stream().anyMatch(run::has);
    }

    /** Refuses options that form no format. The server does so too, but its message has the field names of the API. */
    public static void checkCombination(CliInvocation run) {
        // The server treats an empty text as absent.
        boolean describesLines = !run.find(PATTERN).orElse("").isEmpty()
                || !run.find(ENTRY_START).orElse("").isEmpty();
        if (describesLines == run.has(FIELDS)) {
            throw run.usageError(
                    describesLines
                            ? "--field cannot be combined with --pattern or --entry-start"
                            : "a format needs --pattern, --field or --entry-start, such as --pattern '%{time} %{level}"
                                    + " %{message}'");
        }
    }
}
