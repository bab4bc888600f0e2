package io.synap.server.config;

import java.util.OptionalLong;

/** The section {@code limits}: limits of requests and stored objects. */
@ConfigSection("Request and storage limits. A request above a limit is refused with an error that names " + "it.")
public record LimitsConfig(
        @Setting(
                name = "value_bytes_max",
                value = "auto",
                range = "1kb..64mb",
                about = "Maximum size of a value; auto is 32mb, or 16mb if memory.max is below 64mb at the start.")
        OptionalLong valueBytesMaxOrAuto,

        @Setting(
                value = "0",
                range = "0..768mb",
                about = "Maximum size of the writes of one transaction or script, and of a value that a command"
                        + " calculates or moves; 0: 256mb, or 128mb if memory.max is below 1gb.")
        long transactionBytesMax,

        @Setting(value = "1048576", range = "16..1048576", about = "Maximum number of arguments of a RESP command.")
        int argumentsMax,

        @Setting(value = "64kb", range = "64..1mb", about = "Maximum length of a RESP inline command or header line.")
        long inlineBytesMax,

        @Setting(
                value = "1000",
                range = "1..100000",
                about = "Maximum number of keys or commands in a batch over HTTP or WebSocket.")
        int commandBatchMax,

        @Setting(
                value = "10000",
                range = "10..1000000",
                about = "Maximum number of keys that one step of a scan examines.")
        int scanCountMax,

        @Setting(
                value = "300000",
                range = "1000..3600000",
                about = "Maximum long-polling timeout of an HTTP request, in milliseconds.")
        int waitMillisMax,

        @Setting(
                value = "1mb",
                range = "1kb..64mb",
                about = "Maximum size of a message or event, including headers and metadata.")
        long messageBytesMax,

        @Setting(value = "10000", range = "1..1000000", about = "Maximum number of queues.")
        int queuesMax,

        @Setting(
                value = "100000",
                range = "1..10000000",
                about = "Maximum number of rooms, including partitions of topics.")
        int roomsMax,

        @Setting(
                value = "10000",
                range = "1..1000000",
                about = "Maximum number of shared consumer groups, and of exclusive ones.")
        int groupsMax,

        @Setting(value = "1000", range = "1..100000", about = "Maximum number of partitions of a topic.")
        int partitionsMax,

        @Setting(
                value = "1000",
                range = "1..100000",
                about = "Maximum number of members of an exclusive consumer group.")
        int groupMembersMax) {

    private static final long SMALL_VALUE_BYTES = 16L << 20;

    private static final long USUAL_VALUE_BYTES = 32L << 20;

    /**
     * Returns the configured limit, or the smaller of the two defaults for {@code auto}. The server enforces
     * {@link SynapConfig#valueLimitBytes}.
     */
    public long valueBytesMax() {
        return valueBytesMaxOrAuto.orElse(SMALL_VALUE_BYTES);
    }

    /**
     * Returns the limit for a given {@code memory.max}. With little memory, {@code auto} is lower, because one value of
     * the usual maximum size would evict nearly all keys.
     */
    long valueBytesMaxFor(long memoryBytesMax) {
        return valueBytesMaxOrAuto.orElse(
                memoryBytesMax < 2 * USUAL_VALUE_BYTES ? SMALL_VALUE_BYTES : USUAL_VALUE_BYTES);
    }
}
