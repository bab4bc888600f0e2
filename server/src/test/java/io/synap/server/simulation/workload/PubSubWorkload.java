package io.synap.server.simulation.workload;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.simulation.client.RespConnection;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Publishers and subscribers of one channel. Confined to simulated threads.
 *
 * <p>A subscription receives a message at most once, and the acknowledged messages of a publisher in order. Messages can
 * be lost during faults. Afterwards every subscriber must receive them again.
 */
final class PubSubWorkload implements Workload {
    private static final String CHANNEL = "news";

    private final WorkloadContext context;
    private final Map<String, Request> publishes = new HashMap<>();
    private final Set<String> delivered = new HashSet<>();
    private final List<Subscriber> subscribers = new ArrayList<>();
    private final List<ClusterClient> publishers = new ArrayList<>();

    PubSubWorkload(WorkloadContext context) {
        this.context = context;
    }

    @Override
    public void start() {
        for (int i = 0; i < 2; i++) {
            ClusterClient publisher = new ClusterClient(context, "publisher").pinnedTo(context.random.nextInt(60));
            publishers.add(publisher);
            context.repeat(publisher.name, 1500, () -> publish(publisher));
        }
        for (int i = 0; i < 3; i++) {
            Subscriber subscriber = new Subscriber();
            subscribers.add(subscriber);
            context.repeatUntilVerified(subscriber.id, subscriber::subscribe);
        }
    }

    private void publish(ClusterClient publisher) throws InterruptedException {
        for (int i = context.random.nextInt(1, 3); i > 0; i--) {
            String payload = "p" + context.nextId();
            Request publish = publisher.prepare(Command.of(
                    Command.Retry.NEVER,
                    "PUBLISH " + CHANNEL + " " + payload,
                    "pubsub.publish",
                    "'topic':'" + CHANNEL + "','payload':'" + payload + "'",
                    json -> json.path("subscribers_matched").asLong()));
            publishes.put(payload, publish);
            publisher.execute(List.of(publish));
            if (publish.failed() && delivered.contains(payload)) {
                throw new AssertionError("a message was delivered, although its publish has failed: " + publish);
            }
        }
    }

    @Override
    public void verify() throws InterruptedException {
        for (ClusterClient publisher : publishers) {
            long since = context.timestamp();
            for (Subscriber subscriber : subscribers) {
                while (subscriber.latestPublishTime < since) {
                    context.requireProgress(since, () -> subscriber.id + " receives no messages of " + publisher.name);
                    publish(publisher);
                    Thread.sleep(500);
                }
            }
        }
    }

    @Override
    public String toString() {
        return "pub/sub";
    }

    private final class Subscriber implements Subscription.Listener {
        final String id = "listener" + context.nextId();
        final Set<String> received = new HashSet<>();
        final Map<String, Request> latestByPublisher = new HashMap<>();
        long latestPublishTime;

        void subscribe() throws InterruptedException {
            received.clear();
            latestByPublisher.clear();
            switch (context.pick(List.of(ClusterClient.Transport.values()))) {
                case RESP -> subscribeOverResp(context.pick(context.members()));
                case HTTP -> new Subscription(context, id, this).runOverSse("/pubsub/live?channels=" + CHANNEL);
                case WEBSOCKET ->
                    new Subscription(context, id, this)
                            .runOverWebSocket("pubsub.subscribe", "'channels':['" + CHANNEL + "']");
            }
        }

        private void subscribeOverResp(String member) {
            context.simulator.trace(id, "RESP to " + member + ": SUBSCRIBE " + CHANNEL);
            try (RespConnection connection = new RespConnection(context.network, member, Duration.ofSeconds(2))) {
                Subscription.keepAlive(context, connection, member);
                Object confirmation = connection.call("SUBSCRIBE", CHANNEL);
                context.simulator.trace(id, "-> " + confirmation);
                while (confirmation instanceof List && connection.receive() instanceof List<?> message) {
                    context.simulator.trace(id, "receives " + message);
                    check(String.valueOf(message.getLast()));
                }
            } catch (IOException e) {
                context.simulator.trace(id, "has no connection to " + member + ": " + e);
            }
        }

        @Override
        public void onConfirmed(JsonNode confirmation) {}

        @Override
        public boolean onMessage(JsonNode message) {
            if (!message.path("type").asText().equals("gap")) {
                check(message.path("payload").asText());
            }
            return !context.oneIn(100);
        }

        private void check(String payload) {
            Request publish = publishes.get(payload);
            if (publish == null || publish.failed()) {
                throw new AssertionError(id + " receives " + payload + ", which was not published: " + publish);
            }
            if (!received.add(payload)) {
                throw new AssertionError(id + " receives a message twice: " + publish);
            }
            // A client that changes its member can change the shard group, and is then another publisher.
            Request previous = latestByPublisher.put(publish.client + " " + publish.member, publish);
            if (previous != null && publish.end < previous.begin) {
                throw new AssertionError(
                        id + " receives two messages in the wrong order:\n  " + previous + "\n  " + publish);
            }
            delivered.add(payload);
            latestPublishTime = Math.max(latestPublishTime, publish.begin);
        }
    }
}
