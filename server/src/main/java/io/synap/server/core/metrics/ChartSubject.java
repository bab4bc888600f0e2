package io.synap.server.core.metrics;

/**
 * What a set of chart lines is about. Names are escaped as in the labels of metrics. Immutable.
 *
 * @param room the room of a shared group; otherwise empty
 */
public record ChartSubject(Kind kind, String name, String room) {
    public static final ChartSubject SERVER = new ChartSubject(Kind.SERVER, "", "");

    /** The kinds of subjects, each with its own lines. */
    public enum Kind {
        SERVER,
        QUEUE,
        SHARED_GROUP,
        EXCLUSIVE_GROUP
    }

    public static ChartSubject queue(String name) {
        return new ChartSubject(Kind.QUEUE, name, "");
    }

    public static ChartSubject sharedGroup(String room, String name) {
        return new ChartSubject(Kind.SHARED_GROUP, name, room);
    }

    public static ChartSubject exclusiveGroup(String name) {
        return new ChartSubject(Kind.EXCLUSIVE_GROUP, name, "");
    }
}
