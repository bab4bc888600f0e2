package io.synap.protocol.rdb;

/** The first byte of a value: its type and its encoding. */
final class RdbTypes {

    static final int STRING = 0;
    static final int LIST = 1;
    static final int SET = 2;
    static final int SORTED_SET_TEXT_SCORES = 3;
    static final int HASH = 4;
    static final int SORTED_SET = 5;
    static final int MODULE = 7;
    static final int LIST_ZIPLIST = 10;
    static final int SET_INTSET = 11;
    static final int SORTED_SET_ZIPLIST = 12;
    static final int HASH_ZIPLIST = 13;
    static final int LIST_OF_ZIPLISTS = 14;
    static final int STREAM_1 = 15;
    static final int HASH_LISTPACK = 16;
    static final int SORTED_SET_LISTPACK = 17;
    static final int LIST_OF_LISTPACKS = 18;

    /** Redis 7.0 adds the counters of a stream. */
    static final int STREAM_2 = 19;

    static final int SET_LISTPACK = 20;

    /** Redis 7.2 adds the time when a consumer was active. */
    static final int STREAM_3 = 21;

    /** Valkey's hash with field TTLs. Release candidates of Redis 7.4 used this number for another format. */
    static final int VALKEY_HASH = 22;

    static final int HASH_WITH_DEADLINES = 24;
    static final int HASH_LISTPACK_WITH_DEADLINES = 25;

    /** Redis 8.6 adds the ids of idempotent producers. */
    static final int STREAM_4 = 26;

    /** Redis 8.8 adds pending entries without a consumer. */
    static final int STREAM_5 = 27;

    static final int ARRAY = 28;

    /** The source code of a function library. This is an opcode rather than a value type. */
    static final int LIBRARY = 245;

    private RdbTypes() {}
}
