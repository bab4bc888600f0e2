package io.synap.cli.profile;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliHttpClient;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.OutputFile;
import io.synap.cli.output.CliOutput;
import io.synap.cli.output.CliResultBuilder;
import io.synap.cli.output.TableColumns;
import io.synap.client.wire.Value;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** Records a profile on the server, writes its flame graph and prints the hottest methods. Stateless. */
public final class ProfilerCliCommand {
    /** The time allowed beyond the recording itself, to start the recorder and to read the recording. */
    private static final Duration DEADLINE = Duration.ofMinutes(1);

    private static final CliParameter<Duration> FOR =
            CliParameter.time("--for TIME", "", "How long to record, up to 5m.").withDefault(Duration.ofSeconds(30));
    private static final CliParameter<String> EVENT = CliParameter.choice(
                    "--event WORD",
                    "",
                    "What to sample: java for Java code, cpu for CPU time (experimental), or alloc for allocations.",
                    "java",
                    "cpu",
                    "alloc")
            .withDefault("java");
    private static final CliParameter<Path> OUT = CliParameter.file("--out FILE", "", "Where to write the flame graph.")
            .withDefault(Path.of("profile.html"));
    private static final CliParameter<Path> COLLAPSED =
            CliParameter.file("--collapsed FILE", "", "Also write collapsed stacks, for other tools.");

    private ProfilerCliCommand() {}

    public static CliCommand command() {
        return new CliCommand("profile", "Profile a running server, and write a flame graph.")
                .with(FOR, EVENT, OUT, COLLAPSED)
                .runs(ProfilerCliCommand::record);
    }

    private static int record(CliInvocation run) throws IOException {
        Path flameGraphFile = requireWritable(run, run.get(OUT));
        Optional<Path> stacks = run.find(COLLAPSED).map(file -> requireWritable(run, file));
        CliOutput output = run.output();
        Duration duration = run.get(FOR);
        if (output.showsProgress()) {
            output.note("recording for " + duration.toSeconds() + " s");
        }
        Value profile = CliHttpClient.json(
                run,
                "POST",
                "/api/v1/profile?duration_ms=" + duration.toMillis() + "&event=" + run.get(EVENT) + "&collapsed="
                        + stacks.isPresent(),
                run.deadlineOr(DEADLINE).plus(duration));
        write(flameGraphFile, profile.get("flame_graph"));
        if (stacks.isPresent()) {
            write(stacks.get(), profile.get("collapsed"));
        }
        print(output, profile, flameGraphFile);
        return ExitCodes.OK;
    }

    private static void write(Path file, Value text) throws IOException {
        var _ = OutputFile.write(
                file,
                OutputFile.Access.ALL,
                new ByteArrayInputStream(text.text().getBytes(StandardCharsets.UTF_8))::transferTo);
    }

    /** Validates an output path up front, so that a bad path does not waste a recording. */
    private static Path requireWritable(CliInvocation run, Path file) {
        Path folder = file.toAbsolutePath().getParent();
        if (Files.isDirectory(file)
                || folder == null
                || !Files.isDirectory(folder)
                || !Files.isWritable(Files.exists(file) ? file : folder)) {
            throw run.usageError("the file " + file + " cannot be written");
        }
        return file;
    }

    private static void print(CliOutput output, Value profile, Path flameGraphFile) {
        if (output.isJson()) {
            CliResultBuilder summary = new CliResultBuilder().text("file", flameGraphFile.toString());
            profile.members().forEach((name, value) -> {
                if (!name.equals("flame_graph") && !name.equals("collapsed")) {
                    summary.value(name, value);
                }
            });
            output.result(summary.build());
            return;
        }
        long samples = profile.get("samples").integer();
        long lost = profile.get("lost_samples").integer();
        if (samples > 0) {
            new TableColumns()
                    .column("self %", "self_percent")
                    .column("total %", "total_percent")
                    .column("method")
                    .print(output, profile.get("methods").elements());
        }
        output.note("wrote " + flameGraphFile + ": " + samples + (samples == 1 ? " sample" : " samples")
                + (lost == 0 ? "" : ", " + lost + " lost") + (samples == 0 ? "; the server was idle" : ""));
    }
}
