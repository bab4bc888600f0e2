package io.synap.bench.broker;

import io.nats.client.JetStreamSubscription;
import io.nats.client.Message;
import io.nats.client.PullSubscribeOptions;
import io.nats.client.api.AckPolicy;
import io.nats.client.api.ConsumerConfiguration;
import io.nats.client.api.RetentionPolicy;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * NATS JetStream as a queue, with its official Java client: a work-queue stream with file storage, and one durable pull
 * consumer that all receivers share. A batch is one fetch, and each message is acknowledged explicitly. Thread-safe, no
 * state.
 */
public final class JetStreamQueueClient implements BrokerClient {
    private static final String CONSUMER = "bench";
    private static final Duration WAIT = Duration.ofMillis(100);

    @Override
    public void create(int port, String queue) throws IOException, InterruptedException {
        JetStreamConnection.create(port, queue, RetentionPolicy.WorkQueue);
    }

    @Override
    public BrokerPublisher publisher(int port, String queue) throws IOException, InterruptedException {
        return JetStreamConnection.publisher(port, queue);
    }

    @Override
    public BrokerConsumer taker(int port, String queue, int batch) throws IOException, InterruptedException {
        JetStreamConnection link = new JetStreamConnection(port);
        return new Fetcher(
                link,
                link.subscribe(
                        queue,
                        PullSubscribeOptions.builder()
                                .durable(CONSUMER)
                                .configuration(ConsumerConfiguration.builder()
                                        .ackPolicy(AckPolicy.Explicit)
                                        .build())
                                .build()),
                batch);
    }

    @Override
    public long held(int port, String queue) throws IOException, InterruptedException {
        return JetStreamConnection.messages(port, queue);
    }

    /** Confined to one thread. */
    private record Fetcher(JetStreamConnection link, JetStreamSubscription subscription, int batch)
            implements BrokerConsumer {
        @Override
        public int take() {
            List<Message> messages = subscription.fetch(batch, WAIT);
            for (Message message : messages) {
                BenchmarkPayload.require(message.getData());
                message.ack();
            }
            return messages.size();
        }

        @Override
        public void close() throws IOException {
            link.close();
        }
    }
}
