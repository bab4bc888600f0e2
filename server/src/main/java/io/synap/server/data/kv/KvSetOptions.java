package io.synap.server.data.kv;

import io.synap.protocol.oplog.OperationFlags;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.RequestParameters;

/**
 * The options of a write.
 *
 * @param flags of {@link OperationFlags}
 * @param deadline milliseconds since 1970, 0 for none
 * @param version the version that the key must have with IF_VERSION
 */
public record KvSetOptions(int flags, long deadline, long version) {
    private static final String[] OPTION_NAMES = {
        "ttl", "ttl_ms", "expire_at_ms", "nx", "xx", "keep_ttl", "keepttl", "get", "if_version"
    };

    static final KvSetOptions PLAIN = new KvSetOptions(/* flags= */ 0, /* deadline= */ 0, /* version= */ 0);

    /** Reads nx, xx, keep_ttl (or keepttl), get, if_version and the deadline. */
    public static KvSetOptions of(RequestParameters arguments, long now) {
        long deadline = TtlArgumentParser.read(arguments, now);
        int flags = 0;
        if (arguments.flag(KvFields.NX)) {
            flags |= OperationFlags.IF_ABSENT;
        }
        if (arguments.flag(KvFields.XX)) {
            flags |= OperationFlags.IF_PRESENT;
        }
        if (arguments.flag(KvFields.KEEP_TTL) || arguments.flag(KvFields.KEEP_TTL_ALIAS)) {
            flags |= OperationFlags.KEEP_DEADLINE;
        }
        if (arguments.flag(KvFields.RETURN_OLD)) {
            flags |= OperationFlags.RETURN_OLD;
        }
        KvSetOptions options = new KvSetOptions(flags, deadline, 0);
        return arguments.has(KvFields.IF_VERSION) ? options.ifVersion(arguments.integer(KvFields.IF_VERSION)) : options;
    }

    /** Whether the parameters contain an option. */
    public static boolean isPresentIn(RequestParameters arguments) {
        for (String name : OPTION_NAMES) {
            if (arguments.has(name)) {
                return true;
            }
        }
        return false;
    }

    public KvSetOptions withFlags(int additionalFlags) {
        return new KvSetOptions(flags | additionalFlags, deadline, version);
    }

    KvSetOptions withDeadline(long newDeadline) {
        return newDeadline == 0 ? this : new KvSetOptions(flags, newDeadline, version);
    }

    public KvSetOptions ifVersion(long expected) {
        if (expected < 0) {
            throw JsonObjectReader.invalid("a version must not be negative; 0 means that the key is absent");
        }
        return new KvSetOptions(flags | OperationFlags.IF_VERSION, deadline, expected);
    }

    /** Refuses options that exclude each other. */
    public KvSetOptions validated() {
        boolean both = (flags & OperationFlags.IF_ABSENT) != 0 && (flags & OperationFlags.IF_PRESENT) != 0;
        if (both) {
            throw JsonObjectReader.invalid("'nx' and 'xx' exclude each other");
        }
        if (deadline != 0 && (flags & OperationFlags.KEEP_DEADLINE) != 0) {
            throw JsonObjectReader.invalid("keeping the TTL and setting one exclude each other");
        }
        return this;
    }

    public boolean returnsOld() {
        return (flags & OperationFlags.RETURN_OLD) != 0;
    }
}
