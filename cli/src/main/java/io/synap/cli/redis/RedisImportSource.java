package io.synap.cli.redis;

/** The source of an import. Confined to one run. */
interface RedisImportSource extends AutoCloseable {

    /**
     * The largest string that is imported: 64 MiB, above which no Synap server accepts a value, or a third of the heap
     * if that is less.
     */
    int STRING_BYTES_MAX = (int) Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 3);

    /** Identifies this source. A saved position is valid only for a source with the same identity. */
    String identity();

    /** The expected number of keys; 0 if it is not known. */
    long keyCount();

    /** The value of the source's {@link WriteCounter}; empty if it has none. */
    default String writes() {
        return "";
    }

    /** Records the data of Redis that this source lacks. Called after {@link #read}. */
    void reportOmissions(RedisImportCheckpoint results);

    /**
     * Passes the keys and function libraries to the importer.
     *
     * @param position a position previously passed to {@link RedisImporter#checkpointIfDue}; empty to start from the
     *     beginning
     */
    void read(String position, RedisImporter importer);

    @Override
    void close();
}
