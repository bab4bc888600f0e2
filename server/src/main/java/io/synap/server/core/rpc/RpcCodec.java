package io.synap.server.core.rpc;

import io.synap.protocol.oplog.Bytes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * The binary encoding of one type in the RPCs between shard groups. Immutable.
 *
 * <p>The encoding is positional and big-endian, without field tags. Readers ignore bytes after the last field that they
 * know. A message can therefore only gain trailing fields, which are declared with {@link #optional}.
 */
public final class RpcCodec<T> {
    /** Writes one value. */
    @FunctionalInterface
    public interface Encoder<T> {
        void write(DataOutputStream out, T value) throws IOException;
    }

    /** Reads one value from a stream that holds exactly the rest of the message. */
    @FunctionalInterface
    public interface Decoder<T> {
        T read(DataInputStream in) throws IOException;
    }

    public static final RpcCodec<NoBody> NO_BODY = of((_, _) -> {}, _ -> NoBody.INSTANCE);
    public static final RpcCodec<Boolean> BOOLEAN = of(DataOutputStream::writeBoolean, DataInputStream::readBoolean);
    public static final RpcCodec<Integer> INT8 = of(DataOutputStream::writeByte, in -> (int) in.readByte());
    public static final RpcCodec<Integer> INT32 = of(DataOutputStream::writeInt, DataInputStream::readInt);
    public static final RpcCodec<Long> INT64 = of(DataOutputStream::writeLong, DataInputStream::readLong);

    /** Modified UTF-8 with a 16-bit length, as in {@link DataOutputStream#writeUTF}. */
    public static final RpcCodec<String> SHORT_STRING = of((out, text) -> out.writeUTF(text), in -> in.readUTF());

    /** Bytes with a 32-bit length. */
    public static final RpcCodec<byte[]> BYTE_ARRAY = of(
            (out, bytes) -> {
                out.writeInt(bytes.length);
                out.write(bytes);
            },
            in -> in.readNBytes(in.readInt()));

    public static final RpcCodec<Bytes> BYTES = BYTE_ARRAY.convert(Bytes::of, Bytes::toArray);

    /** UTF-8 with a 32-bit length. */
    public static final RpcCodec<String> STRING = BYTE_ARRAY.convert(
            bytes -> new String(bytes, StandardCharsets.UTF_8), text -> text.getBytes(StandardCharsets.UTF_8));

    public static final RpcCodec<Map<String, String>> STRING_MAP = mapOf(STRING, STRING);

    /** All bytes up to the end of the message, without a length. */
    public static final RpcCodec<Bytes> REMAINING_BYTES =
            of((out, bytes) -> out.write(bytes.toArray()), in -> Bytes.of(in.readNBytes(in.available())));

    private final Encoder<T> encoder;
    private final Decoder<T> decoder;

    private RpcCodec(Encoder<T> encoder, Decoder<T> decoder) {
        this.encoder = encoder;
        this.decoder = decoder;
    }

    public static <T> RpcCodec<T> of(Encoder<T> encoder, Decoder<T> decoder) {
        return new RpcCodec<>(encoder, decoder);
    }

    /** Encodes the components of a record in their declaration order, with one codec for each component. */
    public static <T extends Record> RpcCodec<T> fields(Class<T> type, RpcCodec<?>... codecs) {
        RecordCodec<T> codec = new RecordCodec<>(type, List.of(codecs));
        return of(codec::write, codec::read);
    }

    /** Encodes a 32-bit count and the entries. A decoded map keeps their order. */
    public static <K, V> RpcCodec<Map<K, V>> mapOf(RpcCodec<K> keys, RpcCodec<V> values) {
        return of(
                (out, map) -> {
                    out.writeInt(map.size());
                    for (Map.Entry<K, V> entry : map.entrySet()) {
                        keys.write(out, entry.getKey());
                        values.write(out, entry.getValue());
                    }
                },
                in -> {
                    Map<K, V> map = new LinkedHashMap<>();
                    for (int remaining = in.readInt(); remaining > 0; remaining--) {
                        map.put(keys.read(in), values.read(in));
                    }
                    return map;
                });
    }

    /** Returns a codec for another type with the same encoding. */
    public <U> RpcCodec<U> convert(Function<T, U> fromWire, Function<U, T> toWire) {
        return of((out, value) -> write(out, toWire.apply(value)), in -> fromWire.apply(read(in)));
    }

    /** Encodes a 32-bit count and the elements. */
    public RpcCodec<List<T>> list() {
        return of(
                (out, elements) -> {
                    out.writeInt(elements.size());
                    writeElements(out, elements);
                },
                in -> readElements(in, in.readInt()));
    }

    /** Encodes a fixed number of elements, without a count. */
    public RpcCodec<List<T>> times(int count) {
        return of(this::writeElements, in -> readElements(in, count));
    }

    /** Encodes elements up to the end of the message, without a count. */
    public RpcCodec<List<T>> untilEnd() {
        return of(this::writeElements, in -> {
            List<T> elements = new ArrayList<>();
            while (in.available() > 0) {
                elements.add(read(in));
            }
            return Collections.unmodifiableList(elements);
        });
    }

    /** Declares a trailing field that is written only if it is present. */
    public RpcCodec<Optional<T>> optional() {
        return of(this::writeIfPresent, in -> in.available() > 0 ? Optional.of(read(in)) : Optional.empty());
    }

    /** Encodes a boolean, and the value if it is present. */
    public RpcCodec<Optional<T>> withPresenceFlag() {
        return of(
                (out, value) -> {
                    out.writeBoolean(value.isPresent());
                    writeIfPresent(out, value);
                },
                in -> in.readBoolean() ? Optional.of(read(in)) : Optional.empty());
    }

    public void write(DataOutputStream out, T value) throws IOException {
        encoder.write(out, value);
    }

    public T read(DataInputStream in) throws IOException {
        return decoder.read(in);
    }

    public byte[] encode(T value) throws IOException {
        return encode(encoder, value);
    }

    /** Returns the bytes that an encoder writes for a value. */
    public static <T> byte[] encode(Encoder<T> encoder, T value) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        encoder.write(new DataOutputStream(bytes), value);
        return bytes.toByteArray();
    }

    public T decode(byte[] bytes) throws IOException {
        return read(new DataInputStream(new ByteArrayInputStream(bytes)));
    }

    private void writeIfPresent(DataOutputStream out, Optional<T> value) throws IOException {
        if (value.isPresent()) {
            write(out, value.get());
        }
    }

    private void writeElements(DataOutputStream out, List<T> elements) throws IOException {
        for (T element : elements) {
            write(out, element);
        }
    }

    private List<T> readElements(DataInputStream in, int count) throws IOException {
        // The count is not used as a capacity, so that a corrupt one cannot exhaust the heap.
        List<T> elements = new ArrayList<>();
        while (elements.size() < count) {
            elements.add(read(in));
        }
        return Collections.unmodifiableList(elements);
    }
}
