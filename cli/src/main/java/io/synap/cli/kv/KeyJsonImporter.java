package io.synap.cli.kv;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliValueReader;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.InputEncoding;
import io.synap.cli.command.InputLineReader;
import io.synap.cli.output.ProgressBar;
import io.synap.client.SynapClient;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Sets keys from lines of JSON. Stateless. */
final class KeyJsonImporter {
    private static final CliParameter<Path> FILE =
            CliParameter.file("[FILE]", "", "File to read; - or omitted for standard input.");
    private static final CliParameter<Boolean> ONLY_IF_ABSENT =
            CliParameter.flag("--nx", "", "Do not change existing keys.");

    private KeyJsonImporter() {}

    static CliCommand command() {
        return new CliCommand("import", "Import keys from the output of 'kv export'.", FILE, ONLY_IF_ABSENT)
                .with(InputEncoding.NAME)
                .runs(KeyJsonImporter::run);
    }

    private static int run(CliInvocation run) throws IOException {
        SynapClient client = run.client();
        Optional<Path> file = run.find(FILE);
        InputStream standardInput = run.context().in();
        long total = countLines(run);
        try (InputStream in = file.isPresent() ? CliValueReader.open(file.get(), standardInput) : standardInput;
                ProgressBar progress = run.output().progress("import", total)) {
            BatchKeyWriter writer = new BatchKeyWriter(client, run.has(ONLY_IF_ABSENT), progress);
            InputLineReader lines = new InputLineReader(in, InputEncoding.of(run));
            try {
                for (Optional<byte[]> line = lines.next(); line.isPresent(); line = lines.next()) {
                    writer.add(parseLine(line.get(), lines.lineNumber()));
                }
            } catch (IllegalArgumentException e) {
                writer.finish();
                throw new IllegalArgumentException(e.getMessage() + "; the lines before it were imported", e);
            }
            writer.finish();
        }
        return ExitCodes.OK;
    }

    private static ExportedKey parseLine(byte[] line, long number) {
        try {
            return ExportedKey.parse(new String(line, StandardCharsets.UTF_8));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("line " + number + ": " + e.getMessage(), e);
        }
    }

    /** The number of lines of a file, for the progress bar. A pipe can be read only once and is not counted. */
    private static long countLines(CliInvocation run) throws IOException {
        Optional<Path> file = run.find(FILE);
        if (!run.output().showsProgress() || !file.filter(Files::isRegularFile).isPresent()) {
            return 0;
        }
        try (InputStream in = Files.newInputStream(file.get())) {
            InputLineReader lines = new InputLineReader(in, InputEncoding.of(run));
            long count = 0;
            while (lines.next().isPresent()) {
                count++;
            }
            return count;
        }
    }
}
