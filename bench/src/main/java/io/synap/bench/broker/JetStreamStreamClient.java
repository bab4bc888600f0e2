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
 * NATS JetStream as an event stream with file storage, with its official Java client. Reading uses a pull consumer
 * without acks. Thread-safe, no state.
 */
public final class JetStreamStreamClient implements BrokerClient {
    @Override
    public void create(int port, String room) throws IOException, InterruptedException {
        JetStreamConnection.create(port, room, RetentionPolicy.Limits);
    }

    @Override
    public BrokerPublisher publisher(int port, String room) throws IOException, InterruptedException {
        return JetStreamConnection.publisher(port, room);
    }

    @Override
    public BrokerConsumer taker(int port, String room, int batch) throws IOException, InterruptedException {
        return new Reader(new JetStreamConnection(port), room, batch);
    }

    @Override
    public long held(int port, String room) throws IOException, InterruptedException {
        return JetStreamConnection.messages(port, room);
    }

    /** Confined to one thread. */
    private static final class Reader implements BrokerConsumer {
        private static final Duration WAIT = Duration.ofMillis(100);

        private final JetStreamConnection link;
        private final String room;
        private final int batch;
        private JetStreamSubscription subscription;

        Reader(JetStreamConnection link, String room, int batch) throws IOException {
            this.link = link;
            this.room = room;
            this.batch = batch;
            subscription = fromTheStart(link, room);
        }

        @Override
        public int take() throws IOException {
            List<Message> messages = subscription.fetch(batch, WAIT);
            messages.forEach(message -> BenchmarkPayload.require(message.getData()));
            if (messages.size() < batch) {
                subscription.unsubscribe();
                subscription = fromTheStart(link, room);
            }
            return messages.size();
        }

        private static JetStreamSubscription fromTheStart(JetStreamConnection link, String room) throws IOException {
            ConsumerConfiguration unacked =
                    ConsumerConfiguration.builder().ackPolicy(AckPolicy.None).build();
            return link.subscribe(
                    room, PullSubscribeOptions.builder().configuration(unacked).build());
        }

        @Override
        public void close() throws IOException {
            link.close();
        }
    }
}
