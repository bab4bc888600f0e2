package io.synap.server.transport.websocket;

import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The text message that precedes each request that one node forwards to another over a {@link ForwardingLinkClient}.
 * Immutable.
 *
 * <p>A receiver that does not serve a request's shard "returns" the request unexecuted. To preserve their order, it
 * also returns all later requests for that shard until the sender "reopens" it.
 *
 * @param number identifies the request in its {@link ReplyHeader}
 * @param shards the shards that the request is known to use; bit i is shard i
 * @param reopenedShards the shards whose earlier requests have all been returned, so that the receiver may execute
 *     requests for them again
 * @param waitedMillis how long ago the client sent the request
 * @param subscription the name of the subscription that the request opens; empty if it opens none
 * @param retry whether an earlier attempt was in flight on a leader that was lost; encoded as a plus sign before
 *     the number
 * @param progress where the subscription resumes; null for a first request
 * @param subscribedNames the names in the request to which the client is subscribed on the forwarding node, in
 *     hexadecimal
 */
record ForwardedRequestHeader(
        long number,
        long shards,
        long reopenedShards,
        long waitedMillis,
        String subscription,
        boolean retry,
        @Nullable SubscriptionProgress progress,
        List<String> subscribedNames) {
    /** The header for replaying the client's login on a link. The client already has the reply to that command. */
    static final ForwardedRequestHeader LOGIN = new ForwardedRequestHeader(
            /* number= */ 0,
            /* shards= */ 0,
            /* reopenedShards= */ 0,
            /* waitedMillis= */ 0,
            "",
            /* retry= */ false,
            /* progress= */ null,
            List.of());

    /**
     * The text messages from the executing node to the forwarding node. The wire format is the first letter of the
     * constant's name, the request number, and an argument or 0.
     */
    enum ReplyHeader {
        /** The next binary message is the reply. A binary message without a header is an event. */
        ANSWER,
        /** The request was not executed, because the node does not serve the shard in the argument. */
        RETURNED,
        /** The request was not executed, because there was no memory to read it. */
        OVERLOADED,
        /** The subscription that the request was to open does not exist, or not any more. */
        ENDED,
        /** The request was executed, and has no reply. */
        DONE,
        /** The blocking request was cancelled. This is sent only to a node that has forwarded the cancel command. */
        CANCELLED,
        /** A failover has left the outcome of the request unknown. */
        LOST,
        /** A failover has ended the subscription that the request has opened. */
        INTERRUPTED,
        /**
         * With the next binary message, the request's subscription reaches the {@link SubscriptionProgress} in the
         * argument.
         */
        PROGRESS,
        /**
         * The argument has the fields of the request's subscription for {@code subscription.list}, as a JSON object.
         */
        FIELDS,
        /** The node does not lead any more. It returns all requests that it has not executed. */
        HANDOVER;

        byte[] text(long number, String argument) {
            return (name().substring(0, 1) + number + " " + argument).getBytes(StandardCharsets.UTF_8);
        }

        static ReplyHeader of(String text) {
            return switch (text.charAt(0)) {
                case 'A' -> ANSWER;
                case 'R' -> RETURNED;
                case 'O' -> OVERLOADED;
                case 'E' -> ENDED;
                case 'D' -> DONE;
                case 'C' -> CANCELLED;
                case 'L' -> LOST;
                case 'I' -> INTERRUPTED;
                case 'P' -> PROGRESS;
                case 'F' -> FIELDS;
                case 'H' -> HANDOVER;
                default -> throw new IllegalArgumentException("unknown reply header: " + text);
            };
        }

        static long number(String text) {
            return Long.parseLong(text, 1, text.indexOf(' '), 10);
        }

        static String argument(String text) {
            return text.substring(text.indexOf(' ') + 1);
        }
    }

    boolean isLogin() {
        return number == LOGIN.number;
    }

    /**
     * Encodes the header as {@code [+]number shards reopenedShards waitedMillis subscription}. If there is progress or
     * a subscribed name, three lines precede that: an empty one, the progress, and the names.
     */
    String text() {
        String prefix = progress == null && subscribedNames.isEmpty()
                ? ""
                : "\n" + (progress == null ? "" : progress.text()) + "\n" + String.join(" ", subscribedNames) + "\n";
        return prefix + (retry ? "+" : "") + number + " " + shards + " " + reopenedShards + " " + waitedMillis + " "
                + subscription;
    }

    static ForwardedRequestHeader parse(byte[] text) {
        String decoded = new String(text, StandardCharsets.UTF_8);
        String[] lines = decoded.startsWith("\n") ? decoded.split("\n", 4) : new String[] {"", "", "", decoded};
        String[] parts = lines[3].split(" ", 5);
        return new ForwardedRequestHeader(
                Long.parseLong(parts[0]),
                Long.parseLong(parts[1]),
                Long.parseLong(parts[2]),
                Long.parseLong(parts[3]),
                parts[4],
                parts[0].startsWith("+"),
                lines[1].isEmpty() ? null : SubscriptionProgress.parse(lines[1]),
                lines[2].isEmpty() ? List.of() : List.of(lines[2].split(" ")));
    }
}
