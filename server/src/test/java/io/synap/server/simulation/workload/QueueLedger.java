package io.synap.server.simulation.workload;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Checks the conservation of one queue's messages, whose payloads are unique. Confined to simulated threads. */
final class QueueLedger {
    /** A received message. Its receipt is the message ID and the delivery number, joined by a hyphen. */
    record Delivery(String payload, String receipt) {
        String messageId() {
            return receipt.substring(0, receipt.indexOf('-'));
        }

        long number() {
            return Long.parseLong(receipt.substring(receipt.indexOf('-') + 1));
        }
    }

    private record Message(Request publish, List<Delivery> deliveries, Map<Request, Delivery> acks) {}

    private final String queue;
    private final Map<String, Message> messages = new LinkedHashMap<>();
    private final Map<String, String> payloadsById = new HashMap<>();

    QueueLedger(String queue) {
        this.queue = queue;
    }

    void addPublish(String payload, Request publish) {
        messages.put(payload, new Message(publish, new ArrayList<>(), new LinkedHashMap<>()));
    }

    void addDelivery(Delivery delivery) {
        message(delivery.payload).deliveries.add(delivery);
        check(delivery.payload);
    }

    void addAck(Delivery delivery, Request ack) {
        message(delivery.payload).acks.put(ack, delivery);
    }

    /** Checks a message after one of its requests has ended. */
    void check(String payload) {
        Message message = message(payload);
        require(
                !message.publish.failed() || message.deliveries.isEmpty(),
                payload,
                "was delivered, although its publish has failed");
        Set<String> ids = new TreeSet<>();
        message.deliveries.forEach(delivery -> ids.add(delivery.messageId()));
        if (message.publish.succeeded()) {
            ids.add(String.valueOf(message.publish.value));
        }
        require(ids.size() <= 1, payload, "was stored twice");
        for (String id : ids) {
            String owner = payloadsById.computeIfAbsent(id, _ -> payload);
            require(owner.equals(payload), payload, "has the ID of " + owner);
        }
        require(
                new HashSet<>(message.deliveries).size() == message.deliveries.size(),
                payload,
                "was delivered twice with one receipt");
        message.acks.forEach((ack, acked) -> require(
                !ack.succeeded()
                        || message.deliveries.stream().allMatch(delivery -> delivery.number() <= acked.number()),
                payload,
                "was delivered after its acknowledgement"));
    }

    /** Checks, when the queue is empty, that an acknowledgement can have removed each stored message. */
    void checkDrained() {
        messages.forEach((payload, message) -> {
            long lastDelivery = message.deliveries.stream()
                    .mapToLong(Delivery::number)
                    .max()
                    .orElse(0);
            boolean wasStored = message.publish.succeeded() || !message.deliveries.isEmpty();
            boolean mayBeAcked = message.acks.entrySet().stream()
                    .anyMatch(ack -> !ack.getKey().failed() && ack.getValue().number() == lastDelivery);
            require(!wasStored || mayBeAcked, payload, "is lost");
        });
    }

    private Message message(String payload) {
        Message message = messages.get(payload);
        if (message == null) {
            throw new AssertionError("the message " + payload + " of " + queue + " was never published");
        }
        return message;
    }

    private void require(boolean condition, String payload, String violation) {
        if (!condition) {
            Message message = message(payload);
            throw new AssertionError("the message " + payload + " of " + queue + " " + violation + ":\n  "
                    + message.publish + "\n  " + message.deliveries
                    + message.acks.keySet().stream().map(ack -> "\n  " + ack).collect(Collectors.joining()));
        }
    }
}
