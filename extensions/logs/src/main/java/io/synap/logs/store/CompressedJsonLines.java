package io.synap.logs.store;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.synap.extension.text.SnakeCaseJson;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4FrameInputStream;
import net.jpountz.lz4.LZ4FrameOutputStream;
import net.jpountz.xxhash.XXHashFactory;

/** The event payload format for lines and records: JSON Lines in an LZ4 frame. Stateless. */
final class CompressedJsonLines {
    interface Reader<T> {
        /** The parser is at the first token of the value. */
        T read(JsonParser json) throws IOException;
    }

    // Native code needs no warm-up. Where it cannot be loaded, the library uses Java.
    private static final LZ4Factory LZ4 = LZ4Factory.fastestInstance();
    private static final XXHashFactory HASH = XXHashFactory.fastestInstance();

    private CompressedJsonLines() {}

    static <T> byte[] write(List<T> values, BiConsumer<T, JsonLineWriter> writer) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream frame = new LZ4FrameOutputStream(
                bytes,
                LZ4FrameOutputStream.BLOCKSIZE.SIZE_64KB,
                -1,
                LZ4.fastCompressor(),
                HASH.hash32(),
                LZ4FrameOutputStream.FLG.Bits.BLOCK_INDEPENDENCE)) {
            JsonLineWriter json = new JsonLineWriter();
            for (int i = 0; i < values.size(); i++) {
                writer.accept(values.get(i), json);
                json.endLine(frame, i + 1 == values.size());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    /** @throws UncheckedIOException if the data is not in this format */
    static <T> List<T> read(byte[] data, Reader<T> reader) {
        List<T> values = new ArrayList<>();
        try (JsonParser json = SnakeCaseJson.MAPPER.createParser(
                new LZ4FrameInputStream(new ByteArrayInputStream(data), LZ4.safeDecompressor(), HASH.hash32()))) {
            while (json.nextToken() != null) {
                values.add(reader.read(json));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return values;
    }

    static byte[] decompress(byte[] data) {
        try (var frame =
                new LZ4FrameInputStream(new ByteArrayInputStream(data), LZ4.safeDecompressor(), HASH.hash32())) {
            return frame.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Reads the next value of decompressed data. */
    static <T> T readOne(byte[] lines, int start, Reader<T> reader) {
        try (JsonParser json = SnakeCaseJson.MAPPER.createParser(lines, start, lines.length - start)) {
            json.nextToken();
            return reader.read(json);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Reads the object that the parser is at. */
    static Map<String, String> readMembers(JsonParser json) throws IOException {
        Map<String, String> texts = new LinkedHashMap<>();
        while (json.nextToken() == JsonToken.FIELD_NAME) {
            texts.put(json.currentName(), json.nextTextValue());
        }
        return texts;
    }
}
