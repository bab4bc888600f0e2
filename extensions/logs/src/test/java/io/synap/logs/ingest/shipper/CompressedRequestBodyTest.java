package io.synap.logs.ingest.shipper;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.Deflater;
import java.util.zip.DeflaterInputStream;
import java.util.zip.GZIPOutputStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

class CompressedRequestBodyTest {
    private static final int BYTES_MAX = 1000;

    private final List<Long> taken = new ArrayList<>();

    static byte[] gzip(byte[] plain) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(bytes)) {
            out.write(plain);
        }
        return bytes.toByteArray();
    }

    static void assertRefused(ErrorCode code, ThrowingCallable call) {
        assertThatThrownBy(call)
                .isInstanceOfSatisfying(
                        SynapException.class,
                        failed -> assertThat(failed.code()).isEqualTo(code));
    }

    private CompressedRequestBody payload(byte[] sent, String encoding) {
        return new CompressedRequestBody(sent, encoding, BYTES_MAX, taken::add);
    }

    private String snappy(String hex) {
        byte[] block = HexFormat.of().parseHex(hex.replace(" ", ""));
        return new String(SnappyDecompressor.decompress(block, payload(block, "snappy")), UTF_8);
    }

    @Test
    void decompressionBombIsRejectedWithoutReservingHeap() throws IOException {
        assertRefused(ErrorCode.BODY_TOO_LARGE, () -> payload(gzip(new byte[BYTES_MAX + 1]), "gzip"));
        assertRefused(ErrorCode.BODY_TOO_LARGE, () -> snappy("ffffffff07 0061"));
        assertRefused(ErrorCode.MALFORMED, () -> snappy("ffffffff0f 0061"));
        assertRefused(ErrorCode.MALFORMED, () -> snappy("e807 0061"));
        assertThat(taken).isEmpty();

        assertThat(payload(gzip(new byte[BYTES_MAX]), "").bytes()).hasSize(BYTES_MAX);
        assertThat(taken).containsExactly((long) BYTES_MAX);
    }

    @Test
    void bodyWithCorruptGzipOrAnUnsupportedContentEncodingIsRejected() throws IOException {
        byte[] whole = gzip("a line".getBytes(UTF_8));

        assertRefused(ErrorCode.MALFORMED, () -> payload(Arrays.copyOf(whole, whole.length - 3), "gzip"));
        assertRefused(ErrorCode.MALFORMED, () -> payload(gzip(whole), "gzip"));
        assertRefused(ErrorCode.MALFORMED, () -> payload("plain".getBytes(UTF_8), "gzip"));
        assertRefused(ErrorCode.UNSUPPORTED_MEDIA_TYPE, () -> payload(whole, "zstd"));
    }

    private static byte[] joined(byte[]... parts) {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        List.of(parts).forEach(all::writeBytes);
        return all.toByteArray();
    }

    private static byte[] zlib(String text, Deflater deflater) throws IOException {
        try (deflater) {
            return new DeflaterInputStream(new ByteArrayInputStream(text.getBytes(UTF_8)), deflater).readAllBytes();
        }
    }

    @Test
    void corruptOrTruncatedSecondGzipMemberIsRejected() throws IOException {
        byte[] member = gzip("a line".getBytes(UTF_8));

        // The magic number, the method, the checksum and the size.
        for (int index : new int[] {0, 1, 2, member.length - 8, member.length - 1}) {
            byte[] damaged = member.clone();
            damaged[index]++;
            assertRefused(ErrorCode.MALFORMED, () -> payload(joined(member, damaged), "gzip"));
        }
        for (int length = 1; length < member.length; length++) {
            byte[] start = Arrays.copyOf(member, length);
            assertRefused(ErrorCode.MALFORMED, () -> payload(joined(member, start), "gzip"));
        }
    }

    @Test
    void gzipMembersMayHaveOptionalHeadersAndPadding() throws IOException {
        byte[] plain = gzip("ab".getBytes(UTF_8));
        // An extra field, a name, a comment and the checksum of the header.
        byte[] header = HexFormat.of().parseHex("1f8b081e000000000003" + "02000000" + "6e00" + "6300");
        CRC32 sum = new CRC32();
        sum.update(header);
        byte[] full = joined(
                header,
                new byte[] {(byte) sum.getValue(), (byte) (sum.getValue() >> 8)},
                Arrays.copyOfRange(plain, 10, plain.length));

        assertThat(payload(joined(full, new byte[3], plain, "\r\n".getBytes(UTF_8)), "gzip")
                        .bytes())
                .asString(UTF_8)
                .isEqualTo("abab");
    }

    @Test
    void manyEmptyGzipMembersDoNotOverflowTheStack() throws IOException {
        byte[] empty = joined(Collections.nCopies(50_000, gzip(new byte[0])).toArray(byte[][]::new));

        assertThat(payload(joined(empty, gzip(new byte[7])), "").bytes()).hasSize(7);
    }

    @Test
    void concatenatedDeflateStreamsAreDecodedAndTrailingGarbageIsRejected() throws IOException {
        byte[] stream = zlib("ab", new Deflater());
        Deflater withDictionary = new Deflater();
        withDictionary.setDictionary(stream);

        assertThat(payload(joined(stream, stream, new byte[1]), "deflate").bytes())
                .asString(UTF_8)
                .isEqualTo("abab");
        assertRefused(ErrorCode.MALFORMED, () -> payload(joined(stream, "text".getBytes(UTF_8)), "deflate"));
        assertRefused(ErrorCode.MALFORMED, () -> payload(zlib("ab", withDictionary), "deflate"));
    }

    @Test
    void decodesEveryElementTypeOfTheSnappyFormat() {
        assertThat(snappy("0b 046162 0502 060700 0702000000")).isEqualTo("abababaabab");
        assertThat(snappy("3d f0 3c" + "78".repeat(61))).isEqualTo("x".repeat(61));
    }

    @Test
    void snappyWithOutOfBoundsLengthOrOffsetIsRejected() {
        for (String each :
                List.of("", "80", "02 0061", "01 046162", "02 0461", "05 0061 0102", "05 0061 0100", "02 0061 0101")) {
            assertRefused(ErrorCode.MALFORMED, () -> snappy(each));
        }
    }

    @Test
    void requestsShareOneHeapBudgetAndReleaseItOnClose() {
        IngestHeapBudget budget = new IngestHeapBudget(100);
        IngestHeapBudget.Reservation first = budget.newReservation(new FakeRequestHeap(100));
        IngestHeapBudget.Reservation second = budget.newReservation(new FakeRequestHeap(100));
        first.reserve(60);
        second.reserve(30);

        assertRefused(ErrorCode.TOO_MANY_REQUESTS, () -> second.reserve(11));
        first.reserve(40);
        second.reserve(1);
        assertRefused(ErrorCode.TOO_MANY_REQUESTS, () -> second.reserve(1));
        assertRefused(ErrorCode.BODY_TOO_LARGE, () -> first.reserve(1));
        first.close();
        second.reserve(100);
    }

    @Test
    void largeRequestIsRejectedWhenTheServerWideHeapBudgetIsExhausted() {
        IngestHeapBudget budget = new IngestHeapBudget(100);
        FakeRequestHeap server = new FakeRequestHeap(50);
        IngestHeapBudget.Reservation share = budget.newReservation(server);
        share.reserve(50);
        budget.newReservation(server).reserve(1);

        assertRefused(ErrorCode.TOO_MANY_REQUESTS, () -> share.reserve(1));
        budget.newReservation(server).reserve(50);
    }
}
