package io.synap.bench.pubsub;

import io.synap.bench.broker.BenchmarkPayload;
import io.synap.bench.system.MeasurementException;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/**
 * The encoded data between a server and the clients of one measurement: batches of requests until every channel was
 * used, and the expected answers. Immutable.
 */
record PubSubBenchTraffic(PubSubBenchProtocol dialect, PubSubBenchTopology subject, int pipeline, int receivers) {
    private static final String PAYLOAD = new String(BenchmarkPayload.copy(), StandardCharsets.US_ASCII);

    /** For batches of {@code pipeline} messages, each of which reaches this many receivers. */
    PubSubBenchTraffic {
        int channels = subject.channels().size();
        if (channels > 1 && channels % pipeline != 0) {
            throw new IllegalArgumentException(channels + " channels are not a multiple of " + pipeline);
        }
    }

    int pushBytes() {
        return dialect.push(subject, 0, PAYLOAD).length;
    }

    /** The number of batches until every channel was used. */
    int batches() {
        return Math.max(1, subject.channels().size() / pipeline);
    }

    /** All these batches; they have the same length. */
    byte[] requests() {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (int batch = 0; batch < batches(); batch++) {
            for (int i = 0; i < pipeline; i++) {
                int channel = (batch * pipeline + i) % subject.channels().size();
                all.writeBytes(dialect.publish(subject.channels().get(channel), PAYLOAD));
            }
            all.writeBytes(dialect.batchEnd());
        }
        return all.toByteArray();
    }

    /** The expected answers for the publisher: one item per batch. */
    ByteStreamVerifier answers() {
        byte[] answer = dialect.batchAnswer(pipeline, receivers);
        return new ByteStreamVerifier(answer, answer.length, dialect.serverPing());
    }

    /** The expected data for each subscriber: one item per message. */
    ByteStreamVerifier pushes() {
        int pushBytes = pushBytes();
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (int channel = 0; channel < subject.channels().size(); channel++) {
            byte[] push = dialect.push(subject, channel, PAYLOAD);
            if (push.length != pushBytes) {
                throw new MeasurementException("the messages of two channels have different lengths");
            }
            all.writeBytes(push);
        }
        return new ByteStreamVerifier(all.toByteArray(), pushBytes, dialect.serverPing());
    }

    /** The last expected answer for each subscriber. */
    ByteStreamVerifier last() {
        byte[] answer = dialect.lastAnswer();
        return new ByteStreamVerifier(answer, answer.length, dialect.serverPing());
    }
}
