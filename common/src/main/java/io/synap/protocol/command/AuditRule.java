package io.synap.protocol.command;

import java.util.List;

/**
 * Declares that a command, or one of its Redis subcommands, is an event of the audit log. The dispatchers of all
 * transports act on it, so a handler records nothing. Immutable.
 *
 * @param type the type of the event
 * @param subcommand the upper-case Redis subcommand; empty for the whole command
 * @param arguments the names of the only arguments that the event shows, which must not be secrets. In the Redis
 *     protocol they name the arguments after the command or subcommand, in order
 */
public record AuditRule(Kind kind, String type, String subcommand, List<String> arguments) {
    /**
     * The number of keys from which a deletion can be a page of a deletion by pattern. It is the default page of SCAN.
     * Recording a shorter deletion would cost more than executing it.
     */
    public static final int BULK_DELETION_KEYS_MIN = 10;

    /** The rule of the commands that delete keys by name. */
    public static final AuditRule KEY_DELETION = new AuditRule(Kind.KEY_DELETION, "kv.mdel", "", List.of());

    /** The event of a Redis command that has deleted a room as a key, or has replaced it with a copy. */
    public static final AuditRule ROOM_DELETION = new AuditRule(Kind.ROOM_DELETION, "stream.delete", "", List.of());

    /** The class of an event. */
    public enum Kind {
        /** The command removes data. */
        DESTRUCTIVE,
        /** The command removes data, and is an event only if its series names many keys, or if it deletes a room. */
        KEY_DELETION,
        /** The command is an event for each room that it deletes, and otherwise none. */
        ROOM_DELETION,
        /** The command changes how the server, the cluster or a resource operates. */
        ADMINISTRATIVE,
        /** The command is administrative, and its Redis arguments are pairs of a name and a value that stays hidden. */
        SETTINGS
    }

    public AuditRule {
        arguments = List.copyOf(arguments);
    }

    /** Creates the rule of a Redis subcommand. */
    public static AuditRule ofSubcommand(String subcommand, Kind kind, String type, String... arguments) {
        return new AuditRule(kind, type, subcommand, List.of(arguments));
    }

    public boolean isDestructive() {
        return kind == Kind.DESTRUCTIVE || kind == Kind.KEY_DELETION || kind == Kind.ROOM_DELETION;
    }
}
