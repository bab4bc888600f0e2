package io.synap.protocol.wire;

/** The tags of {@code synap/v1/synap.proto}: field number and wire type, each one byte. */
public final class ProtobufTags {
    public static final int VARINT = 0;
    public static final int FIXED_64 = 1;
    public static final int BYTES = 2;
    public static final int FIXED_32 = 5;

    public static final int FRAME_REQUEST = 1 << 3 | BYTES;
    public static final int FRAME_SESSION = 2 << 3 | BYTES;
    public static final int FRAME_ANSWERED_BELOW = 3 << 3 | VARINT;
    public static final int FRAME_MESSAGE = 1 << 3 | BYTES;

    public static final int MESSAGE_ANSWER = 1 << 3 | BYTES;
    public static final int MESSAGE_EVENT = 2 << 3 | BYTES;

    public static final int REQUEST_ID = 1 << 3 | VARINT;
    public static final int REQUEST_COMMAND = 2 << 3 | BYTES;
    public static final int REQUEST_PAYLOAD = 3 << 3 | BYTES;
    public static final int REQUEST_NUMBER = 4 << 3 | VARINT;
    public static final int REQUEST_TRACEPARENT = 5 << 3 | BYTES;
    public static final int REQUEST_DURABILITY = 6 << 3 | BYTES;
    public static final int REQUEST_REPLICAS = 7 << 3 | VARINT;
    public static final int REQUEST_REPLICAS_TIMEOUT = 8 << 3 | VARINT;
    public static final int REQUEST_ATTEMPT = 9 << 3 | VARINT;
    public static final int REQUEST_RETRY_ID = 10 << 3 | BYTES;

    public static final int ANSWER_ID = 1 << 3 | VARINT;
    public static final int ANSWER_SUCCESS = 2 << 3 | VARINT;
    public static final int ANSWER_PAYLOAD = 3 << 3 | BYTES;
    public static final int ANSWER_CODE = 4 << 3 | BYTES;
    public static final int ANSWER_ERROR = 5 << 3 | BYTES;
    public static final int ANSWER_REPLICAS = 6 << 3 | VARINT;

    public static final int EVENT_SUBSCRIPTION = 1 << 3 | BYTES;
    public static final int EVENT_TYPE = 2 << 3 | BYTES;
    public static final int EVENT_CURSOR = 3 << 3 | BYTES;
    public static final int EVENT_MEMBER = 4 << 3 | BYTES;

    public static final int FLAG = 1 << 3 | VARINT;
    public static final int INTEGER = 2 << 3 | VARINT;
    public static final int FRACTION = 3 << 3 | FIXED_64;
    public static final int TEXT = 4 << 3 | BYTES;
    public static final int OCTETS = 5 << 3 | BYTES;
    public static final int OBJECT = 6 << 3 | BYTES;
    public static final int LIST = 7 << 3 | BYTES;
    public static final int JSON = 8 << 3 | BYTES;

    /** An element of an object or a list. */
    public static final int ELEMENT = 1 << 3 | BYTES;
    /** Fields of a map entry. */
    public static final int NAME = 1 << 3 | BYTES;

    public static final int VALUE = 2 << 3 | BYTES;

    private ProtobufTags() {}
}
