package io.synap.cli.kv;

import io.synap.cli.command.CliInFlightLimiter;
import io.synap.cli.output.ProgressBar;
import io.synap.client.SynapClient;
import io.synap.client.wire.Arguments;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Writes keys in pipelined batches. Confined to one run. */
final class BatchKeyWriter {
    private static final int BATCH_KEYS = 256;
    private static final int BATCH_BYTES = 512 * 1024;

    private final SynapClient client;
    private final boolean onlyIfAbsent;
    private final CliInFlightLimiter flightLimiter;
    private final List<Arguments> batch = new ArrayList<>();
    private int batchBytes;

    BatchKeyWriter(SynapClient client, boolean onlyIfAbsent, ProgressBar progress) {
        this.client = client;
        this.onlyIfAbsent = onlyIfAbsent;
        this.flightLimiter = new CliInFlightLimiter(progress);
    }

    void add(ExportedKey key) {
        if (batchBytes + key.sizeBytes() > BATCH_BYTES || batch.size() == BATCH_KEYS) {
            send();
        }
        batch.add(key.arguments());
        batchBytes += key.sizeBytes();
    }

    /** Sends the last batch, and waits for all requests. */
    void finish() {
        send();
        flightLimiter.finish();
    }

    private void send() {
        if (!batch.isEmpty()) {
            flightLimiter.add(onlyIfAbsent ? setAbsent() : setAll(), batch.size());
            batch.clear();
            batchBytes = 0;
        }
    }

    private CompletionStage<?> setAll() {
        return client.command("kv.mset", Arguments.none().objects("pairs", batch));
    }

    private CompletionStage<?> setAbsent() {
        return CompletableFuture.allOf(batch.stream()
                .map(key -> client.command("kv.setnx", key).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new));
    }
}
