package io.synap.bench.pubsub;

import io.synap.bench.broker.BenchmarkPayload;
import io.synap.bench.system.MeasurementException;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/**
 * The encoded data between a server and the clients of one measurement: batches of requests until every channel was
 * used, and the expected answers. Immutable.
 */
record PubSubBenchTraffic(PubSubBenchProtocol benchProtocol, PubSubBenchTopology benchTopology, int pipeline, int receivers) {
    private static final String PAYLOAD = new String(BenchmarkPayload.copy(), StandardCharsets.US_ASCII);

    /** For batches of {@code pipeline} messages, each of which reaches this many receivers. */
    PubSubBenchTraffic {
        int channels = benchTopology.channels().size();
        if (channels > 1 && channels % pipeline != 0) {
            throw new IllegalArgumentException(channels + " channels are not a multiple of " + pipeline);
        }
    }

    int pushBytes() {
        return benchProtocol.push(benchTopology, 0, PAYLOAD).length;
    }

    /** The number of batches until every channel was used. */
    int batches() {
        return Math.max(1, benchTopology.channels().size() / pipeline);
    }

    /** All these batches; they have the same length. */
    byte[] requests() {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (int batch = 0; batch < batches(); batch++) {
            for (int i = 0; i < pipeline; i++) {
                int channel = (batch * pipeline + i) % benchTopology.channels().size();
                all.writeBytes(benchProtocol.publish(benchTopology.channels().get(channel), PAYLOAD));
            }
            all.writeBytes(benchProtocol.batchEnd());
        }
        return all.toByteArray();
    }

    /** The expected answers for the publisher: one item per batch. */
    ByteStreamVerifier answers() {
        byte[] answer = benchProtocol.batchAnswer(pipeline, receivers);
        return new ByteStreamVerifier(answer, answer.length, benchProtocol.serverPing());
    }

    /** The expected data for each subscriber: one item per message. */
    ByteStreamVerifier pushes() {
        int pushBytes = pushBytes();
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (int channel = 0; channel < benchTopology.channels().size(); channel++) {
            byte[] push = benchProtocol.push(benchTopology, channel, PAYLOAD);
            if (push.length != pushBytes) {
                throw new MeasurementException("the messages of two channels have different lengths");
            }
            all.writeBytes(push);
        }
        return new ByteStreamVerifier(all.toByteArray(), pushBytes, benchProtocol.serverPing());
    }

    /** The last expected answer for each subscriber. */
    ByteStreamVerifier last() {
        byte[] answer = benchProtocol.lastAnswer();
        return new ByteStreamVerifier(answer, answer.length, benchProtocol.serverPing());
    }
}
