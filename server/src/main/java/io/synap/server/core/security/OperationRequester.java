package io.synap.server.core.security;

import io.synap.protocol.oplog.Bytes;
import java.util.ArrayList;
import java.util.List;

/**
 * The client that requested a background operation. It determines the rooms to which the result is published.
 *
 * @param requestId the client's ID of the request, or empty
 * @param userId the user, or empty
 * @param hasRequestRoom whether the result is written to the room of the request
 */
public record OperationRequester(String requestId, String userId, boolean hasRequestRoom) {
    /** The retention count that marks a result room as created by the server. */
    public static final long RESULT_ROOM_MARKER_COUNT = (1L << 53) - 1;

    public static final OperationRequester NOBODY = new OperationRequester("", "");

    public OperationRequester(String requestId, String userId) {
        this(requestId, userId, !requestId.isEmpty());
    }

    /** Whether there is a room for the result. */
    public boolean hasResultRoom() {
        return hasRequestRoom || !userId.isEmpty();
    }

    /** Returns this requester, with the given request ID if it has none. */
    public OperationRequester withDefaultRequestId(String defaultRequestId) {
        return requestId.isEmpty() ? new OperationRequester(defaultRequestId, userId) : this;
    }

    /** The room for the result of a request. */
    public static String requestRoom(String requestId) {
        return "request_" + requestId;
    }

    /** The room for the results of a user's requests. */
    public static String userRoom(String userId) {
        return "user_" + userId;
    }

    /** The rooms for the result. */
    public List<Bytes> rooms() {
        List<Bytes> rooms = new ArrayList<>(2);
        if (hasRequestRoom) {
            rooms.add(Bytes.utf8(requestRoom(requestId)));
        }
        if (!userId.isEmpty()) {
            rooms.add(Bytes.utf8(userRoom(userId)));
        }
        return rooms;
    }

    /** Whether the name is that of a request's or user's result room. */
    public static boolean isResultRoom(byte[] name) {
        return hasPrefix(name, "request_") || hasPrefix(name, "user_");
    }

    private static boolean hasPrefix(byte[] name, String prefix) {
        if (name.length <= prefix.length()) {
            return false;
        }
        for (int i = 0; i < prefix.length(); i++) {
            if (name[i] != prefix.charAt(i)) {
                return false;
            }
        }
        return true;
    }
}
