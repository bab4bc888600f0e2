package io.synap.server.data.collection;

/** Writes the reply to a {@link RespCommandRequest}, in RESP2 or RESP3. Confined to the thread of the request. */
public interface RespReplyWriter {

    boolean isResp3();

    void ok();

    void simple(String text);

    void nullBulk();

    void nullArray();

    void integer(long value);

    void integer(boolean value);

    void bulk(String text);

    void bulk(byte[] bytes);

    void bulk(long address, int length);

    /** A number as a bulk string. */
    void decimal(long number);

    /** A double; in RESP2 it is a bulk string. */
    void real(double number);

    /** As {@link #real(double)}, with these digits. */
    void real(String digits);

    void array(int elements);

    /** Begins a map; in RESP2 it is an array of names and values. */
    void map(int pairs);

    void set(int elements);

    /** The size of the replies that are not sent yet. */
    long bytes();
}
