package io.synap.cli.kv;

import io.synap.cli.command.CliCommand;
import io.synap.cli.command.CliInvocation;
import io.synap.cli.command.CliParameter;
import io.synap.cli.command.CliRequestBuilder;
import io.synap.cli.command.CliValueReader;
import io.synap.cli.command.ExitCodes;
import io.synap.cli.command.OutputFile;
import io.synap.cli.output.JsonValueFormatter;
import io.synap.cli.output.ProgressBar;
import io.synap.client.SynapClient;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import io.synap.protocol.error.ErrorCode;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Writes keys as lines of JSON. Stateless. */
final class KeyJsonExporter {
    private static final int PAGE_KEYS = 500;

    private static final CliParameter<Path> FILE =
            CliParameter.file("[FILE]", "", "File to write; - or omitted for standard output.");
    private static final CliParameter<String> PATTERN = CliParameter.text(
                    "--match PATTERN", "pattern", "Only keys that match a pattern such as user:*.")
            .withDefault("*");

    private KeyJsonExporter() {}

    static CliCommand command() {
        return new CliCommand(
                        "export",
                        "Write string keys with their values and expiry as lines of JSON. The keys are read one after"
                                + " another, not as a snapshot. Exit code 1 if keys of other types were skipped.")
                .with(FILE, PATTERN)
                .runs(KeyJsonExporter::run);
    }

    private static int run(CliInvocation run) throws IOException {
        SynapClient client = run.client();
        long total = run.has(PATTERN)
                ? 0
                : run.call("kv.dbsize", new CliRequestBuilder()).get("size").integer();
        Optional<Path> file = run.find(FILE).filter(path -> !path.toString().equals(CliValueReader.STDIO_NAME));
        long skipped = file.isPresent()
                ? OutputFile.write(file.get(), OutputFile.Access.OWNER, out -> export(run, client, total, out))
                : export(run, client, total, run.context().out());
        if (skipped > 0) {
            run.output().note("skipped keys that are not strings: " + skipped + "; 'synap export' writes all types");
        }
        return skipped == 0 ? ExitCodes.OK : ExitCodes.NEGATIVE;
    }

    /** Exports all matching keys, and returns the number of non-string keys that were skipped. */
    private static long export(CliInvocation run, SynapClient client, long total, OutputStream out) throws IOException {
        OutputStream target = new BufferedOutputStream(out);
        long skipped = 0;
        try (ProgressBar progress = run.output().progress("export", total)) {
            Optional<String> cursor = Optional.empty();
            do {
                CliRequestBuilder page = run.request().number("limit", PAGE_KEYS);
                cursor.ifPresent(at -> page.text("cursor", at));
                Value response = run.call("kv.scan", page);
                skipped += write(client, response.get("keys").elements(), target, progress);
                cursor = response.get("cursor").textIfAny();
            } while (cursor.isPresent());
        } finally {
            target.flush();
        }
        return skipped;
    }

    /** Writes the keys of one page. Returns how many of them are not strings. */
    private static int write(SynapClient client, List<Value> keys, OutputStream target, ProgressBar progress)
            throws IOException {
        List<CompletionStage<Optional<Value>>> lines =
                keys.stream().map(key -> readLine(client, key)).toList();
        int skipped = 0;
        for (CompletionStage<Optional<Value>> pending : lines) {
            try {
                Optional<Value> line = CliInvocation.await(pending);
                if (line.isPresent()) {
                    target.write((JsonValueFormatter.of(line.get()) + '\n').getBytes(StandardCharsets.UTF_8));
                    progress.advance(1);
                }
            } catch (SynapClientException e) {
                if (!e.is(ErrorCode.WRONG_TYPE)) {
                    throw e;
                }
                skipped++;
            }
        }
        return skipped;
    }

    /** Reads a key; empty if it is gone. Only a key with a TTL needs a second call, for the exact time of its expiry. */
    private static CompletionStage<Optional<Value>> readLine(SynapClient client, Value key) {
        return client.command(
                        "kv.get", Arguments.none().bytes("key", key.bytes()).flag("version", true))
                .thenCompose(found -> {
                    if (found.isNull()) {
                        return CompletableFuture.completedStage(Optional.empty());
                    }
                    Value value = found.get("value");
                    return found.get("ttl_ms").isNull()
                            ? CompletableFuture.completedStage(Optional.of(ExportedKey.toJsonLine(key, value)))
                            : addExpiry(client, key, value, found.get("ttl_ms").integer());
                });
    }

    /**
     * The key can have been overwritten meanwhile, and its former value must not outlive its own TTL. So a later expiry is
     * cut back, and a key without one is read again.
     */
    private static CompletionStage<Optional<Value>> addExpiry(
            SynapClient client, Value key, Value value, long valueTtlMillis) {
        return client.command("kv.ttl", Arguments.none().bytes("key", key.bytes()))
                .thenCompose(ttl -> {
                    if (ttl.get("expire_at_ms").isNull()) {
                        return readLine(client, key);
                    }
                    long extensionMillis = Math.max(0, ttl.get("ttl_ms").integer() - valueTtlMillis);
                    long deadlineMillis = ttl.get("expire_at_ms").integer() - extensionMillis;
                    return CompletableFuture.completedStage(
                            Optional.of(ExportedKey.toJsonLine(key, value, deadlineMillis)));
                });
    }
}
