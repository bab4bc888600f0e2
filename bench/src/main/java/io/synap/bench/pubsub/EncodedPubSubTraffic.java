package io.synap.bench.pubsub;

import io.synap.bench.system.MeasurementException;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/**
 * The encoded data between a server and the clients of one measurement: batches of requests until every channel was
 * used, and the expected answers. Immutable.
 */
final class EncodedPubSubTraffic {
    private static final int PAYLOAD_BYTES = 100;

    private static final byte[] PAYLOAD = "0123456789abcdefghijklmnopqrstuvwxyz"
            .repeat(3)
            .substring(0, PAYLOAD_BYTES)
            .getBytes(StandardCharsets.US_ASCII);

    private final PubSubDialect dialect;
    private final PubSubTopology subject;
    private final int pipeline;
    private final int receivers;
    private final int pushBytes;

    /** For batches of {@code pipeline} messages, each of which reaches this many receivers. */
    EncodedPubSubTraffic(PubSubDialect dialect, PubSubTopology subject, int pipeline, int receivers) {
        int channels = subject.channels().size();
        if (channels > 1 && channels % pipeline != 0) {
            throw new IllegalArgumentException(channels + " channels are not a multiple of " + pipeline);
        }
        this.dialect = dialect;
        this.subject = subject;
        this.pipeline = pipeline;
        this.receivers = receivers;
        this.pushBytes = dialect.push(subject, 0, PAYLOAD).length;
    }

    PubSubDialect dialect() {
        return dialect;
    }

    PubSubTopology subject() {
        return subject;
    }

    int pipeline() {
        return pipeline;
    }

    int pushBytes() {
        return pushBytes;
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
        return new ByteStreamVerifier(answer, answer.length, dialect.interjection());
    }

    /** The expected data for each subscriber: one item per message. */
    ByteStreamVerifier pushes() {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (int channel = 0; channel < subject.channels().size(); channel++) {
            byte[] push = dialect.push(subject, channel, PAYLOAD);
            if (push.length != pushBytes) {
                throw new MeasurementException("the messages of two channels have different lengths");
            }
            all.writeBytes(push);
        }
        return new ByteStreamVerifier(all.toByteArray(), pushBytes, dialect.interjection());
    }

    /** The last expected answer for each subscriber. */
    ByteStreamVerifier last() {
        byte[] answer = dialect.lastAnswer();
        return new ByteStreamVerifier(answer, answer.length, dialect.interjection());
    }
}
