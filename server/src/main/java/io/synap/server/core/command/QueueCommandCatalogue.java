package io.synap.server.core.command;

import static io.synap.protocol.command.CommandFlag.BLOCKING;
import static io.synap.protocol.command.CommandFlag.DENYOOM;
import static io.synap.protocol.command.CommandFlag.FAST;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandFlag;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.ResourceKind;
import io.synap.protocol.command.RetrySafety;
import io.synap.server.data.queue.QueueMessageField;
import java.util.List;
import java.util.stream.Stream;

/** The commands on queues, part of {@link CommandCatalogue}. */
final class QueueCommandCatalogue {
    private static final String LEASE = "lease_ms?:integer ack_deadline_secs?:integer";
    private static final String RECEIPTS = "receipt?:string receipts?:array ids?:array";
    private static final String SETTLED = "success?:boolean results?:array done?:integer refused?:integer";
    private static final String SETTINGS = "max_depth?:integer max_bytes?:integer overflow?:string lease_ms?:integer"
            + " max_deliveries?:integer default_priority?:integer prefetch?:integer"
            + " message_ttl_ms?:integer dedup_window_ms?:integer backoff_min_ms?:integer"
            + " backoff_max_ms?:integer fairness_every?:integer dead_letters_max?:integer"
            + " dead_letter_retention_ms?:integer paused?:boolean ack_deadline_secs?:integer"
            + " default_max_retries?:integer prefetch_limit?:integer";
    private static final String FILTER = "reason?:string error?:string died_from_ms?:integer died_before_ms?:integer";
    private static final String PAGE = "limit?:integer cursor?:string";
    private static final String LIST = "data:array metadata:object";
    private static final String REDRIVE = "active:boolean halted:boolean redriven:integer died_again:integer";
    private static final String STORED =
            "message_id:string state?:string reason?:string error?:string payload?:any headers?:object history?:array"
                    + " priority?:integer payload_length?:integer delivery_count?:integer deliveries_total?:integer"
                    + " published_ms?:integer expires_at_ms?:integer ordering_key?:string deaths?:integer"
                    + " first_died_ms?:integer last_died_ms?:integer payload_base64?:string encoding?:string"
                    + " headers_base64?:array";

    static final List<CommandSpec> ALL =
            Stream.of(messages(), queues(), deadLetters()).flatMap(List::stream).toList();

    private QueueCommandCatalogue() {}

    private static List<CommandSpec> messages() {
        return List.of(
                write("publish", "Adds a message to a queue.")
                        .takes(QueueMessageField.SHAPE)
                        .answers("message_id:string duplicate:boolean")
                        .retried(RetrySafety.IN_SESSION)
                        .redis("QPUBLISH", -3, KeySpec.ONE, DENYOOM, FAST),
                write("mpublish", "Adds several messages to a queue in one step.")
                        .takes("messages:array")
                        .answers("messages:array")
                        .retried(RetrySafety.IN_SESSION)
                        .redis("QMPUBLISH", -5, KeySpec.ONE, DENYOOM)
                        .countedAs("publish"),
                write("receive", "Delivers messages under a lease, and can wait for them.")
                        .takes("max?:integer consumer?:string wait_ms?:integer no_ack?:boolean type?:string " + LEASE)
                        .answers("messages:array")
                        .with(CommandTrait.WAITS)
                        .needs(Permission.READ)
                        .redis("QRECEIVE", -3, KeySpec.ONE, BLOCKING),
                write("consume", "Delivers one message, in the form of the published protocol.")
                        .takes("consumer_id?:string wait_ms?:integer no_ack?:boolean type?:string " + LEASE)
                        .answers("message:any")
                        .needs(Permission.READ)
                        .redis("QCONSUME", 3, KeySpec.ONE)
                        .countedAs("receive"),
                write("subscribe", "Subscribes to the messages of a queue.").needs(Permission.READ),
                read("unsubscribe", "Ends a subscription to a queue.").flagged(CommandFlag.LOADING),
                write("ack", "Acknowledges deliveries: their messages are done.")
                        .takes(RECEIPTS)
                        .answers(SETTLED)
                        .retried(RetrySafety.IN_SESSION)
                        .needs(Permission.READ)
                        .redis("QACK", -3, KeySpec.ONE, FAST),
                write("nack", "Returns messages to the queue, at once or after a delay.")
                        .takes(RECEIPTS
                                + " delay_ms?:integer delay_secs?:integer backoff?:boolean release?:boolean"
                                + " error?:string requeue?:boolean")
                        .answers(SETTLED)
                        .retried(RetrySafety.IN_SESSION)
                        .needs(Permission.READ)
                        .redis("QNACK", -3, KeySpec.ONE),
                write("reject", "Turns messages into dead letters.")
                        .takes(RECEIPTS + " error?:string")
                        .answers(SETTLED)
                        .retried(RetrySafety.IN_SESSION)
                        .needs(Permission.READ)
                        .redis("QREJECT", -3, KeySpec.ONE),
                write("extend", "Extends the leases of deliveries.")
                        .takes(RECEIPTS + " " + LEASE)
                        .answers(SETTLED)
                        .retried(RetrySafety.IN_SESSION)
                        .needs(Permission.READ)
                        .redis("QEXTEND", -4, KeySpec.ONE, FAST),
                read("peek", "Returns a message without receiving it.")
                        .takes("message_id:string type?:string")
                        .answers(STORED));
    }

    private static List<CommandSpec> queues() {
        return List.of(
                configure("create", "Creates a queue, or changes its settings.")
                        .takes(SETTINGS + " config?:object nx?:boolean name?:string")
                        .answers("success:boolean queue:string created:boolean")
                        .retried(RetrySafety.FREELY)
                        .redis("QCREATE", -2, KeySpec.ONE, DENYOOM),
                read("messages", "Lists the messages of a queue without receiving them.")
                        .takes("preview?:boolean " + PAGE)
                        .answers(LIST),
                read("len", "Returns the number of messages that are not done.")
                        .answers("depth:integer")
                        .redis("QLEN", 2, KeySpec.ONE, FAST),
                read("stats", "Returns the figures and the settings of a queue.")
                        .answers("depth:integer consumers:integer ready:integer delayed:integer waiting:integer"
                                + " in_flight:integer dead_letters:integer bytes:integer oldest_ready_age_ms:any"
                                + " ready_by_priority:array published:integer deduplicated:integer consumed:integer"
                                + " acked:integer nacked:integer rejected:integer leases_expired:integer"
                                + " expired:integer dead_lettered:integer redriven:integer"
                                + " dead_letters_dropped:integer removed:integer purged:integer redrive:any"
                                + " settings:object internal?:boolean")
                        .redis("QSTATS", 2, KeySpec.ONE),
                CommandSpec.read(CommandFamily.QUEUE, "queue.list", "Lists queues by name.")
                        .takes(PAGE)
                        .needs(Permission.INSPECT)
                        .answers("queues:array internal?:array cursor:any")
                        .redis("QLIST", -1, KeySpec.NONE),
                write("purge", "Removes the messages of a queue.")
                        .takes("scope?:string")
                        .answers("success:boolean purged:integer")
                        .redis("QPURGE", -2, KeySpec.ONE),
                configure("delete", "Removes a queue with its messages.")
                        .takes("force?:boolean")
                        .answers("success:boolean deleted:boolean queue:string messages:integer")
                        .redis("QDELETE", 2, KeySpec.ONE),
                configure("pause", "Stops the delivery of messages.")
                        .answers("success:boolean paused:boolean")
                        .retried(RetrySafety.FREELY)
                        .redis("QPAUSE", 2, KeySpec.ONE, FAST),
                configure("resume", "Continues the delivery of messages.")
                        .answers("success:boolean paused:boolean")
                        .retried(RetrySafety.FREELY)
                        .redis("QRESUME", 2, KeySpec.ONE, FAST));
    }

    private static List<CommandSpec> deadLetters() {
        return List.of(
                read("dead", "Lists the dead letters of a queue.")
                        .takes(FILTER + " preview?:boolean " + PAGE)
                        .answers(LIST)
                        .redis("QDEAD", -2, KeySpec.ONE),
                read("deadget", "Returns a dead letter with its history.")
                        .takes("message_id:string type?:string")
                        .answers(STORED)
                        .redis("QDEADGET", 3, KeySpec.ONE),
                write("redrive", "Publishes dead letters again.")
                        .counts(RateLimitClass.EXPENSIVE)
                        .takes("ids?:array " + FILTER + " limit?:integer rate_per_second?:integer")
                        .answers("results?:array done?:integer refused?:integer redriven_at_once?:integer"
                                + " active?:boolean halted?:boolean redriven?:integer died_again?:integer")
                        .redis("QREDRIVE", -2, KeySpec.ONE),
                read("redrivestate", "Returns the progress of publishing dead letters again.")
                        .answers(REDRIVE),
                write("redrivestop", "Stops publishing dead letters again.")
                        .answers("stopped:boolean")
                        .retried(RetrySafety.FREELY),
                write("remove", "Removes messages by id.")
                        .takes("message_id?:string ids?:array")
                        .answers("success?:boolean results?:array")
                        .redis("QREMOVE", -3, KeySpec.ONE)
                        .countedAs("purge"));
    }

    private static CommandSpec read(String verb, String summary) {
        return CommandSpec.read(CommandFamily.QUEUE, "queue." + verb, summary)
                .needs(Permission.INSPECT)
                .of(ResourceKind.QUEUE, "queue");
    }

    private static CommandSpec write(String verb, String summary) {
        return CommandSpec.write(CommandFamily.QUEUE, "queue." + verb, summary).of(ResourceKind.QUEUE, "queue");
    }

    private static CommandSpec configure(String verb, String summary) {
        return CommandSpec.configure(CommandFamily.QUEUE, "queue." + verb, summary)
                .of(ResourceKind.QUEUE, "queue");
    }
}
