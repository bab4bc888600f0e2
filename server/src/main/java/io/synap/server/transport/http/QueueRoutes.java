package io.synap.server.transport.http;

import io.synap.protocol.command.FieldSchema;
import io.synap.protocol.command.Route;
import io.synap.server.data.queue.QueueHandlerRegistry;
import io.synap.server.data.queue.QueueMessageField;
import java.util.ArrayList;
import java.util.List;

/** The routes of the commands on queues: REST and the hivellm/synap-compatible routes. Stateless. */
final class QueueRoutes {
    private static final String ALL = "/api/v1/queues";
    private static final String QUEUE = ALL + "/{queue}";
    private static final String MESSAGES = QUEUE + "/messages";
    private static final String MESSAGE = MESSAGES + "/{id}";
    private static final String DEAD_LETTERS = QUEUE + "/dead-letters";
    private static final String SHORT_QUEUE = "/queue/{queue}";

    private static final String SETTINGS = "max_depth?:integer max_bytes?:integer overflow?:string lease_ms?:integer"
            + " max_deliveries?:integer default_priority?:integer prefetch?:integer message_ttl_ms?:integer"
            + " dedup_window_ms?:integer backoff_min_ms?:integer backoff_max_ms?:integer fairness_every?:integer"
            + " dead_letters_max?:integer dead_letter_retention_ms?:integer paused?:boolean"
            + " ack_deadline_secs?:integer default_max_retries?:integer prefetch_limit?:integer";
    private static final String PUBLISHED = QueueMessageField.SHAPE + " messages?:array";
    private static final String PUBLISH_ANSWER = "message_id?:string duplicate?:boolean messages?:array";
    private static final String FILTER = "reason?:string error?:string died_from_ms?:integer died_before_ms?:integer";
    private static final String CONFIGURED = "name:string created:boolean settings:object";
    private static final String PURGED = "success:boolean purged:integer";
    private static final String PAUSED = "success:boolean paused:boolean";
    private static final String DONE = "success:boolean";
    private static final String RESULTS = "results:array done:integer refused:integer";

    private QueueRoutes() {}

    static List<HttpRoute> of(QueueHandlerRegistry queues) {
        List<HttpRoute> routes = new ArrayList<>();
        routes.addAll(ofQueues(queues));
        routes.addAll(ofMessages());
        routes.addAll(ofSeveralMessages());
        routes.addAll(ofDeadLetters(queues));
        routes.addAll(CompatibilityRoutes.of(unprefixed(queues)));
        return routes;
    }

    private static List<HttpRoute> ofQueues(QueueHandlerRegistry queues) {
        return List.of(
                HttpRoute.get(ALL)
                        .to(queues.queues()::page)
                        .command("queue.list", "List queues with their statistics in pages.")
                        .query("limit?:integer cursor?:string")
                        .answers("data:array metadata:object"),
                HttpRoute.put(QUEUE)
                        .taking(Route.Body.JSON)
                        .to(queues.queues()::configure)
                        .command("queue.create", "Create a queue, or change some of its settings.")
                        .reads(SETTINGS)
                        .answers(CONFIGURED),
                HttpRoute.patch(QUEUE)
                        .to(queues.queues()::update)
                        .command("queue.create", "Change some settings of a queue that exists.")
                        .reads(SETTINGS)
                        .answers(CONFIGURED),
                HttpRoute.get(QUEUE)
                        .to(queues.queues()::describe)
                        .command("queue.stats", "Return the settings and statistics of a queue.")
                        .answers("name:string settings:object stats:object internal?:boolean"),
                HttpRoute.get(QUEUE + "/stats").command("queue.stats", "Return the statistics of a queue."),
                HttpRoute.delete(QUEUE)
                        .command("queue.delete", "Delete a queue with its messages.")
                        .removing(),
                HttpRoute.post(QUEUE + "/purge")
                        .command(
                                "queue.purge",
                                "Remove messages: those that wait for delivery, all, or the dead letters.")
                        .reads("scope?:string")
                        .answers(PURGED),
                HttpRoute.post(QUEUE + "/pause")
                        .command("queue.pause", "Stop deliveries until the queue is resumed.")
                        .answers(PAUSED),
                HttpRoute.post(QUEUE + "/resume")
                        .command("queue.resume", "Resume deliveries.")
                        .answers(PAUSED));
    }

    private static List<HttpRoute> ofMessages() {
        return List.of(
                HttpRoute.post(MESSAGES)
                        .command("queue.publish", "Publish a message, or all of messages or none.")
                        .reads(PUBLISHED)
                        .answers(PUBLISH_ANSWER)
                        .creating(),
                HttpRoute.get(MESSAGES)
                        .command("queue.messages", "List messages in pages without receiving them, the oldest first.")
                        .query("preview?:boolean limit?:integer cursor?:string")
                        .answers("data:array metadata:object"),
                HttpRoute.get(MESSAGE)
                        .command("queue.peek", "Return a message in any state without receiving it.")
                        .query("type?:string"),
                HttpRoute.post(QUEUE + "/receive")
                        .command("queue.receive", "Receive messages with a lease, and wait for them with wait_ms.")
                        .reads("consumer?:string consumer_id?:string max?:integer lease_ms?:integer"
                                + " ack_deadline_secs?:integer wait_ms?:integer no_ack?:boolean type?:string")
                        .answers("messages:array"),
                HttpRoute.post(MESSAGE + "/ack")
                        .reads(FieldSchema.NONE)
                        .command(
                                "queue.ack",
                                "Acknowledge a message by its receipt, or by its ID for the current delivery.")
                        .answers(DONE),
                HttpRoute.post(MESSAGE + "/nack")
                        .command(
                                "queue.nack", "Return a message to the queue: at once, after a delay, or with backoff.")
                        .reads("delay_ms?:integer backoff?:boolean release?:boolean error?:string requeue?:boolean")
                        .answers(DONE),
                HttpRoute.post(MESSAGE + "/reject")
                        .command("queue.reject", "Turn a message into a dead letter.")
                        .reads("error?:string")
                        .answers(DONE),
                HttpRoute.post(MESSAGE + "/extend")
                        .command("queue.extend", "Set a new lease, which starts now.")
                        .reads("lease_ms?:integer ack_deadline_secs?:integer")
                        .answers(DONE));
    }

    private static List<HttpRoute> ofSeveralMessages() {
        return List.of(
                HttpRoute.post(QUEUE + "/ack")
                        .command("queue.ack", "Acknowledge several messages.")
                        .reads("receipts:array")
                        .answers(RESULTS),
                HttpRoute.post(QUEUE + "/nack")
                        .command("queue.nack", "Return several messages to the queue.")
                        .reads("receipts:array delay_ms?:integer backoff?:boolean release?:boolean error?:string"
                                + " requeue?:boolean")
                        .answers(RESULTS),
                HttpRoute.post(QUEUE + "/reject")
                        .command("queue.reject", "Turn several messages into dead letters.")
                        .reads("receipts:array error?:string")
                        .answers(RESULTS),
                HttpRoute.post(QUEUE + "/extend")
                        .command("queue.extend", "Set new leases, which start now.")
                        .reads("receipts:array lease_ms?:integer ack_deadline_secs?:integer")
                        .answers(RESULTS));
    }

    private static List<HttpRoute> ofDeadLetters(QueueHandlerRegistry queues) {
        String letter = DEAD_LETTERS + "/{id}";
        String redrive = DEAD_LETTERS + "/redrive";
        return List.of(
                HttpRoute.get(DEAD_LETTERS)
                        .command("queue.dead", "List dead letters in pages, the oldest first.")
                        .query(FILTER + " preview?:boolean limit?:integer cursor?:string")
                        .answers("data:array metadata:object"),
                HttpRoute.delete(DEAD_LETTERS)
                        .to(queues.queues()::purgeDeadLetters)
                        .command("queue.purge", "Remove all dead letters.")
                        .answers(PURGED),
                HttpRoute.get(letter)
                        .command("queue.deadget", "Return a dead letter with its payload and history.")
                        .query("type?:string"),
                HttpRoute.delete(letter)
                        .to(queues.deadLetters()::removeDeadLetter)
                        .command("queue.remove", "Remove a dead letter.")
                        .removing(),
                HttpRoute.post(redrive)
                        .command("queue.redrive", "Publish dead letters again: some by ID, or all that match.")
                        .reads("ids?:array " + FILTER + " limit?:integer rate_per_second?:integer"),
                HttpRoute.get(redrive)
                        .command("queue.redrivestate", "Return the progress of publishing dead letters again.")
                        .answers("active:boolean halted:boolean redriven:integer died_again:integer"),
                HttpRoute.delete(redrive)
                        .command("queue.redrivestop", "Stop publishing dead letters again.")
                        .answers("stopped:boolean"));
    }

    /** The hivellm/synap-compatible routes. */
    private static List<HttpRoute> unprefixed(QueueHandlerRegistry queues) {
        return List.of(
                HttpRoute.get("/queue/list").command("queue.list", "List the names of queues."),
                HttpRoute.post(SHORT_QUEUE).command("queue.create", "Create a queue, or change its settings."),
                HttpRoute.delete(SHORT_QUEUE).command("queue.delete", "Delete a queue with its messages."),
                HttpRoute.post(SHORT_QUEUE + "/publish")
                        .command("queue.publish", "Publish a message.")
                        .reads(PUBLISHED),
                HttpRoute.get(SHORT_QUEUE + "/consume/{consumer}")
                        .to(queues.receive()::consumeFields)
                        .command(
                                "queue.consume",
                                "Receive one message with its payload as bytes; all fields are null if there is none.")
                        .query("wait_ms?:integer lease_ms?:integer ack_deadline_secs?:integer no_ack?:boolean"
                                + " type?:string")
                        .answers("message_id:any payload:any priority:any retry_count:any max_retries:any headers:any"
                                + " receipt?:any delivery_count?:any redelivered?:boolean max_deliveries?:any"
                                + " published_ms?:any lease_deadline_ms?:any")
                        .changing(),
                HttpRoute.post(SHORT_QUEUE + "/ack")
                        .command("queue.ack", "Acknowledge a message.")
                        .reads("message_id?:string receipt?:string receipts?:array"),
                HttpRoute.post(SHORT_QUEUE + "/nack")
                        .command(
                                "queue.nack",
                                "Return a message to the queue, or with requeue=false turn it into a dead letter.")
                        .reads("message_id?:string receipt?:string receipts?:array requeue?:boolean delay_ms?:integer"
                                + " backoff?:boolean error?:string"),
                HttpRoute.get(SHORT_QUEUE + "/stats")
                        .command("queue.stats", "Return the statistics and settings of a queue."),
                HttpRoute.post(SHORT_QUEUE + "/purge")
                        .command("queue.purge", "Remove the messages that wait for delivery."));
    }
}
