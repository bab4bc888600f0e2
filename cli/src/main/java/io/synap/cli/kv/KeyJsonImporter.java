package io.synap.cli.kv;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliValueReader;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.ImportEvictionNotes;
import io.synap.cli.command.InputEncoding;
import io.synap.cli.command.InputLineReader;
import io.synap.cli.command.LineBatchSender;
import io.synap.cli.output.ProgressBar;
import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Caller;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.protocol.error.ErrorCode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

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
        OptionalLong evictedBefore = evictedKeyCount(client);
        try (InputStream in = file.isPresent() ? CliValueReader.open(file.get(), standardInput) : standardInput;
                ProgressBar progress = run.output().progress("import", total)) {
            new LineBatchSender<Arguments>(
                            "imported",
                            LineBatchSender.LINES_DEFAULT,
                            keys -> run.has(ONLY_IF_ABSENT) ? setAbsent(client, keys) : setAll(client, keys),
                            progress)
                    .sendAll(
                            new InputLineReader(in, InputEncoding.of(run)),
                            (line, number) -> parseLine(line, number).arguments());
        }
        OptionalLong evictedAfter = evictedKeyCount(client);
        if (evictedBefore.isEmpty() || evictedAfter.isEmpty()) {
            run.output().note(ImportEvictionNotes.UNKNOWN);
        } else if (evictedAfter.getAsLong() > evictedBefore.getAsLong()) {
            run.output().note(ImportEvictionNotes.evicted(evictedAfter.getAsLong() - evictedBefore.getAsLong()));
            return ExitCodes.NEGATIVE;
        }
        return ExitCodes.OK;
    }

    private static CompletionStage<?> setAll(SynapClient client, List<Arguments> keys) {
        return client.command("kv.mset", Arguments.none().objects("pairs", keys));
    }

    private static CompletionStage<?> setAbsent(SynapClient client, List<Arguments> keys) {
        return CompletableFuture.allOf(keys.stream()
                .map(key -> client.command("kv.setnx", key).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new));
    }

    /** Returns empty if the server can evict, and hides its counter from the user. */
    private static OptionalLong evictedKeyCount(SynapClient client) {
        try {
            Value info = Caller.await(client.command("info", Arguments.none()));
            Value evicted = info.get("stats").get("evicted_keys");
            if (!evicted.isNull()) {
                return OptionalLong.of(evicted.integer());
            }
            return info.get("memory").get("maxmemory_policy").text().equals("noeviction")
                    ? OptionalLong.of(0)
                    : OptionalLong.empty();
        } catch (SynapClientException e) {
            if (!e.is(ErrorCode.NO_PERMISSION)) {
                throw e;
            }
            return OptionalLong.empty();
        }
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
