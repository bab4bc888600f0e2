package io.synap.server.transport.websocket;

import java.nio.charset.StandardCharsets;

/**
 * The text message that precedes each request on a {@link ForwardingLinkClient}. Immutable.
 *
 * @param number names the request in its {@link ReplyHeader}
 * @param shards those that the request is known to use; bit i is shard i
 * @param reopened shards for which all earlier requests have come back, so that requests may be executed again
 * @param waitedMillis how long ago the client has sent the request
 * @param subscription the name of the subscription that it opens; empty if it opens none
 */
record ForwardedRequestHeader(long number, long shards, long reopened, long waitedMillis, String subscription) {

    /** For the command with which the client has logged in. It has its answer already. */
    static final ForwardedRequestHeader LOGIN = new ForwardedRequestHeader(0, 0, 0, 0, "");

    /** The text messages in the other direction: one letter, the number of a request, and a shard or 0. */
    enum ReplyHeader {
        /** The next binary message is the answer. A binary message without a header is an event. */
        ANSWER,
        /** The request was not executed, because that shard is not served there. */
        RETURNED,
        /** The request was not executed, because there was no memory to read it. */
        OVERLOADED,
        /** The subscription that the request was to open does not exist, or not any more. */
        ENDED;

        byte[] text(long number, int shard) {
            return (name().substring(0, 1) + number + " " + shard).getBytes(StandardCharsets.US_ASCII);
        }

        static ReplyHeader of(String text) {
            return switch (text.charAt(0)) {
                case 'A' -> ANSWER;
                case 'R' -> RETURNED;
                case 'O' -> OVERLOADED;
                case 'E' -> ENDED;
                default -> throw new IllegalArgumentException("an unknown mark: " + text);
            };
        }

        static long number(String text) {
            return Long.parseLong(text, 1, text.indexOf(' '), 10);
        }

        static int shard(String text) {
            return Integer.parseInt(text, text.indexOf(' ') + 1, text.length(), 10);
        }
    }

    boolean isLogin() {
        return number == LOGIN.number;
    }

    String text() {
        return number + " " + shards + " " + reopened + " " + waitedMillis + " " + subscription;
    }

    static ForwardedRequestHeader parse(byte[] text) {
        String[] parts = new String(text, StandardCharsets.UTF_8).split(" ", 5);
        return new ForwardedRequestHeader(
                Long.parseLong(parts[0]),
                Long.parseLong(parts[1]),
                Long.parseLong(parts[2]),
                Long.parseLong(parts[3]),
                parts[4]);
    }
}
