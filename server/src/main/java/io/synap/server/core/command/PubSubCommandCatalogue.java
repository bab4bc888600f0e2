package io.synap.server.core.command;

import static io.synap.protocol.command.CommandFlag.FAST;
import static io.synap.protocol.command.CommandFlag.LOADING;
import static io.synap.protocol.command.CommandFlag.NOSCRIPT;
import static io.synap.protocol.command.CommandFlag.PUBSUB;
import static io.synap.protocol.command.CommandFlag.STALE;

import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.KeySpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RateLimitClass;
import io.synap.protocol.command.ResourceKind;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The commands on channels, presence and subscriptions, part of {@link CommandCatalogue}. */
final class PubSubCommandCatalogue {
    static final List<CommandSpec> ALL = Stream.of(channels(), presence(), subscriptions())
            .flatMap(List::stream)
            .toList();

    private PubSubCommandCatalogue() {}

    private static List<CommandSpec> channels() {
        return List.of(
                command(Permission.WRITE, "publish", "Publishes a message to the subscribers of a channel.")
                        .takes("payload?:any payload_base64?:string data?:any metadata?:object")
                        .answers("message_id:string topic?:string subscribers_matched:integer")
                        .of(ResourceKind.CHANNEL, "topic")
                        .redis("PUBLISH", 3, KeySpec.NONE, PUBSUB, LOADING, STALE, FAST),
                command(Permission.READ, "subscribe", "Subscribes to channels.")
                        .redis("SUBSCRIBE", -2, KeySpec.NONE, PUBSUB, NOSCRIPT, LOADING, STALE),
                command(Permission.READ, "unsubscribe", "Ends subscriptions to channels.")
                        .redis("UNSUBSCRIBE", -1, KeySpec.NONE, PUBSUB, NOSCRIPT, LOADING, STALE),
                redis(Permission.READ, "PSUBSCRIBE", -2, "Subscribes to patterns of channels."),
                redis(Permission.READ, "PUNSUBSCRIBE", -1, "Ends subscriptions to patterns."),
                command(Permission.WRITE, "spublish", "Publishes a message to a shard channel.")
                        .redis("SPUBLISH", 3, KeySpec.NONE, PUBSUB, LOADING, STALE, FAST)
                        .unnamed(),
                redis(Permission.READ, "SSUBSCRIBE", -2, "Subscribes to shard channels."),
                redis(Permission.READ, "SUNSUBSCRIBE", -1, "Ends subscriptions to shard channels."),
                command(Permission.READ, "pubsub", "Reports on channels and subscriptions.")
                        .redis("PUBSUB", -2, KeySpec.NONE)
                        .unnamed(),
                command(Permission.READ, "topics", "Lists the channels that have subscribers.")
                        .takes("match?:string limit?:integer")
                        .answers("topics:array count:integer"),
                command(Permission.READ, "info", "Returns the number of subscribers of a channel.")
                        .answers("topic?:string subscriber_count:integer")
                        .of(ResourceKind.CHANNEL, "topic"),
                command(Permission.READ, "stats", "Returns figures about all channels.")
                        .with(CommandTrait.ON_ALL_NAMES)
                        .answers("total_topics:integer total_subscribers:integer total_wildcard_subscriptions:integer"
                                + " messages_published:integer messages_delivered:integer slow_consumers:integer"));
    }

    private static List<CommandSpec> presence() {
        return List.of(
                ofRoom("list", "Lists the members who are present in a room.")
                        .takes("limit?:integer cursor?:string")
                        .answers("data:array metadata:object"),
                ofRoom("join", "Joins a room until the subscription ends.")
                        .takes("member?:string info?:any watch?:boolean subscription?:string credit?:integer")
                        .answers("subscription:string room:string member?:string members?:integer"),
                ofRoom("leave", "Leaves a room.").takes("subscription:string").answers("success:boolean"));
    }

    private static List<CommandSpec> subscriptions() {
        return List.of(
                changes("read", "Returns changes of what is stored, and can wait for them.")
                        .takes("family?:any families?:array match?:any limit?:integer wait_ms?:integer cursor?:string")
                        .answers("data:array metadata:object")
                        .with(CommandTrait.WAITS),
                changes("subscribe", "Subscribes to the changes of what is stored."),
                changes("unsubscribe", "Ends a subscription to changes.").flagged(LOADING),
                ofConnection("list", "Lists the subscriptions of the connection."),
                ofConnection("credit", "Lets the server send more events."),
                ofConnection("close", "Ends a subscription."));
    }

    private static CommandSpec redis(Permission permission, String name, int arity, String summary) {
        return command(permission, name.toLowerCase(Locale.ROOT), summary)
                .redis(name, arity, KeySpec.NONE, PUBSUB, NOSCRIPT, LOADING, STALE)
                .unnamed();
    }

    private static CommandSpec command(Permission permission, String verb, String summary) {
        return CommandSpec.other(CommandFamily.PUBSUB, permission, "pubsub." + verb, summary);
    }

    private static CommandSpec ofRoom(String verb, String summary) {
        return CommandSpec.other(CommandFamily.PRESENCE, Permission.READ, "presence." + verb, summary)
                .of(ResourceKind.ROOM, "room")
                .flagged(LOADING);
    }

    private static CommandSpec changes(String verb, String summary) {
        return CommandSpec.read(CommandFamily.SERVER, "changes." + verb, summary)
                .counts(RateLimitClass.GENERAL);
    }

    private static CommandSpec ofConnection(String verb, String summary) {
        return CommandSpec.other(CommandFamily.CONNECTION, Permission.READ, "subscription." + verb, summary);
    }
}
