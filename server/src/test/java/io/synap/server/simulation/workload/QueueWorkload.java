package io.synap.server.simulation.workload;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;

/** Producers, long-polling consumers and a subscribed consumer of one queue. Confined to simulated threads. */
final class QueueWorkload implements Workload {
    private final WorkloadContext context;
    private final String queue;
    private final String queueField;
    private final QueueLedger ledger;
    private final ClusterClient admin;

    QueueWorkload(WorkloadContext context) {
        this.context = context;
        queue = context.newName("queue");
        queueField = "'queue':'" + queue + "'";
        ledger = new QueueLedger(queue);
        admin = new ClusterClient(context, "drainer").overJson().patient();
    }

    @Override
    public void start() throws InterruptedException {
        String settings = ",'max_deliveries':65535,'backoff_min_ms':0,'lease_ms':" + context.random.nextInt(1000, 6000);
        var _ = admin.callUntilSuccess(
                Command.of(Command.Retry.WITH_RETRY_ID, "", "queue.create", queueField + settings, _ -> "OK"));
        for (int i = 0; i < 2; i++) {
            ClusterClient producer = new ClusterClient(context, "producer");
            context.repeat(producer.name, 1000, () -> publish(producer));
            ClusterClient consumer = new ClusterClient(context, "consumer");
            context.repeat(consumer.name, 1000, () -> receive(consumer, context.random.nextInt(4) * 1000));
        }
        if (!context.oneIn(3)) {
            PushedConsumer consumer = new PushedConsumer();
            String name = consumer.client.name;
            context.repeatUntilVerified(
                    name,
                    () -> new Subscription(context, name, consumer)
                            .runOverWebSocket(
                                    "queue.subscribe", queueField + ",'prefetch':2,'consumer':'" + name + "'"));
        }
    }

    private void publish(ClusterClient producer) throws InterruptedException {
        String payload = "m" + context.nextId();
        Request publish = producer.prepare(Command.of(
                Command.Retry.WITH_NUMBER,
                "QPUBLISH " + queue + " " + payload,
                "queue.publish",
                queueField + ",'payload':'" + payload + "'",
                json -> json.path("message_id").asText()));
        ledger.addPublish(payload, publish);
        producer.execute(List.of(publish));
        ledger.check(payload);
    }

    private void receive(ClusterClient consumer, int waitMillis) throws InterruptedException {
        Command command = Command.of(
                        Command.Retry.NEVER,
                        "QRECEIVE " + queue + " " + consumer.name + " COUNT 3 WAIT " + waitMillis,
                        "queue.receive",
                        queueField + ",'max':3,'consumer':'" + consumer.name + "','wait_ms':" + waitMillis,
                        json -> json.findParents("receipt").stream()
                                .map(QueueWorkload::delivery)
                                .toList())
                .withRespDecoder(resp -> Command.elements(resp).stream()
                        .map(Command::elements)
                        .map(fields ->
                                new QueueLedger.Delivery(String.valueOf(fields.get(1)), String.valueOf(fields.get(0))))
                        .toList())
                .withWait(waitMillis);
        for (Object delivery : Command.elements(consumer.call(command).value)) {
            process(consumer, (QueueLedger.Delivery) delivery);
        }
    }

    private static QueueLedger.Delivery delivery(JsonNode message) {
        return new QueueLedger.Delivery(
                message.path("payload").asText(), message.path("receipt").asText());
    }

    /** Acknowledges most deliveries, and lets the leases of the others expire. */
    private void process(ClusterClient consumer, QueueLedger.Delivery delivery) throws InterruptedException {
        ledger.addDelivery(delivery);
        if (context.isStopping() || !context.oneIn(8)) {
            Request ack = consumer.prepare(Command.of(
                    Command.Retry.WITH_NUMBER,
                    "QACK " + queue + " " + delivery.receipt(),
                    "queue.ack",
                    queueField + ",'receipt':'" + delivery.receipt() + "'",
                    _ -> 1L));
            ledger.addAck(delivery, ack);
            consumer.execute(List.of(ack));
            ledger.check(delivery.payload());
        }
    }

    @Override
    public void verify() throws InterruptedException {
        Command isEmpty = Command.of(
                Command.Retry.ALWAYS,
                "",
                "queue.stats",
                queueField,
                json -> json.path("depth").asLong() == 0);
        long since = context.timestamp();
        while (!(Boolean) requireNonNull(admin.callUntilSuccess(isEmpty).value)) {
            context.requireProgress(since, () -> "the queue " + queue + " has messages that no consumer receives");
            receive(admin, 500);
        }
        ledger.checkDrained();
    }

    @Override
    public String toString() {
        return "queues";
    }

    /** Acknowledges on another connection than that of its subscription. */
    private final class PushedConsumer implements Subscription.Listener {
        final ClusterClient client = new ClusterClient(context, "subscriber");

        @Override
        public void onConfirmed(JsonNode confirmation) {}

        @Override
        public boolean onMessage(JsonNode message) throws InterruptedException {
            process(client, delivery(message));
            return !context.oneIn(50);
        }
    }
}
