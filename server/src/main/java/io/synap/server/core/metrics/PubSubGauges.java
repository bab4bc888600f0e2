package io.synap.server.core.metrics;

import java.util.function.ObjIntConsumer;
import java.util.function.ObjLongConsumer;

/** The metrics that pub/sub provides. Called by a scraping thread. */
public interface PubSubGauges {
    /** Receives the number of operations with an outcome. */
    interface Operations {
        void add(String operation, String status, long count);
    }

    void operations(Operations operations);

    /** The number of subscriptions of all kinds. */
    int subscriptions();

    /** Visits the channels that have subscriptions, with their numbers; patterns are not included. */
    void channels(ObjIntConsumer<String> channels);

    /** The number of messages delivered to subscribers since the start. */
    long deliveries();

    /** Visits the reasons for dropped messages, with the numbers of messages. */
    void dropped(ObjLongConsumer<String> reasons);

    /** The number of slow subscribers since the start. */
    long slowConsumers();
}
