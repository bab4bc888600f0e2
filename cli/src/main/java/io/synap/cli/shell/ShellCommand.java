package io.synap.cli.shell;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliContext;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.InputEncoding;
import io.synap.cli.command.InputLineReader;
import io.synap.cli.command.TerminalInfo;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.jline.reader.EOFError;
import org.jline.reader.Parser;
import org.jline.reader.Parser.ParseContext;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import picocli.CommandLine;

/** Runs commands line by line over one connection. Stateless. */
public final class ShellCommand {
    private ShellCommand() {}

    /** @param commands makes the command line that parses the lines of the shell */
    public static CliCommand command(Function<CliContext, CommandLine> commands) {
        return new CliCommand("shell", "", InputEncoding.NAME)
                .usage(help -> help.description(
                        "Run commands line by line over one connection.",
                        "On a terminal it has completion (Tab), a history (~/.synap_history) and help."
                                + " Otherwise it reads standard input, and the exit code is that of the last"
                                + " command that failed."))
                .runs(run -> {
                    TerminalInfo terminal = run.context().terminal();
                    return terminal.in() && terminal.out() ? runInteractive(run, commands) : runScript(run, commands);
                });
    }

    private static int runScript(CliInvocation run, Function<CliContext, CommandLine> commands) {
        CommandLine line = commands.apply(nestedContext(run, run.context().terminal()));
        InputLineReader lines = new InputLineReader(run.context().in(), InputEncoding.of(run));
        Parser parser = ShellLineRunner.parser();
        int result = ExitCodes.OK;
        StringBuilder pending = new StringBuilder();
        for (Optional<byte[]> each = lines.nextOrBlank(); each.isPresent(); each = lines.nextOrBlank()) {
            pending.append(pending.isEmpty() ? "" : "\n").append(new String(each.get(), StandardCharsets.UTF_8));
            List<String> words;
            try {
                words = parser.parse(pending.toString(), 0, ParseContext.ACCEPT_LINE)
                        .words();
            } catch (EOFError e) {
                continue;
            }
            pending.setLength(0);
            if (ShellLineRunner.isExitCommand(words)) {
                return result;
            }
            int exit = ShellLineRunner.run(line, words);
            result = exit == ExitCodes.OK ? result : exit;
        }
        if (!pending.isEmpty()) {
            throw new IllegalArgumentException("the last line has an open quote");
        }
        return result;
    }

    private static int runInteractive(CliInvocation run, Function<CliContext, CommandLine> commands)
            throws IOException {
        try (Terminal terminal =
                TerminalBuilder.builder().name("synap").system(true).dumb(true).build()) {
            CliContext context = nestedContext(
                    run, new TerminalInfo(/* in= */ false, /* out= */ true, /* err= */ true, terminal::getColumns));
            String home = context.environment().getOrDefault("HOME", System.getProperty("user.home", "."));
            return new InteractiveShell(
                            terminal, commands.apply(context), context.clientCache(), Path.of(home, ".synap_history"))
                    .run(run.output(), String.join(",", run.servers()));
        }
    }

    /** Commands in the shell use the same servers, login and certificates, and cannot read the input of the shell. */
    private static CliContext nestedContext(CliInvocation run, TerminalInfo terminal) {
        CliContext context = run.context();
        Map<String, String> environment = new HashMap<>(context.environment());
        environment.put("SYNAP_SERVER", String.join(",", run.servers()));
        run.credentials().addTo(environment);
        run.tls().authorities().ifPresent(file -> environment.put("SYNAP_CACERT", file.toString()));
        run.tls().identity().ifPresent(identity -> {
            environment.put("SYNAP_CERT", identity.certificate().toString());
            environment.put("SYNAP_CERT_KEY", identity.key().toString());
        });
        return new CliContext(
                new NoInput(),
                context.out(),
                context.err(),
                new TerminalInfo(/* in= */ false, terminal.out(), terminal.err(), terminal.columns()),
                environment,
                context.clientCache());
    }

    /** An input stream that always fails, with a message that explains how to pass values in the shell. */
    private static final class NoInput extends InputStream {
        @Override
        public int read() throws IOException {
            throw new IOException("commands in the shell cannot read standard input; use the value itself or @FILE");
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            return read();
        }
    }
}
