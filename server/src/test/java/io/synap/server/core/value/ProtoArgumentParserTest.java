package io.synap.server.core.value;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.ByteString;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.v1.ClientFrame;
import io.synap.protocol.v1.Request;
import io.synap.protocol.v1.Value;
import io.synap.protocol.v1.Values;
import io.synap.protocol.wire.ProtobufTags;
import io.synap.server.testkit.TestSeed;
import io.synap.testoutput.TestEffort;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** Frames from protobuf's own library are decoded unchanged, and damaged frames are rejected as malformed. */
final class ProtoArgumentParserTest {
    private static final int FRAMES = TestEffort.of(250, 1_000);
    private static final int DAMAGES = 30;

    private static Request.Builder request(long id, String command, JsonNode payload) {
        Request.Builder request = Request.newBuilder().setId(id).setCommand(command);
        payload.properties().forEach(each -> request.putPayload(each.getKey(), RandomValues.message(each.getValue())));
        return request;
    }

    private static ErrorCode refused(ThrowingCallable reading) {
        return catchThrowableOfType(SynapException.class, reading).code();
    }

    @Test
    void randomRequestsRoundTrip() {
        Random random = new Random(TestSeed.get());
        RandomValues values = new RandomValues(random);
        for (int i = 0; i < FRAMES; i++) {
            ClientFrame.Builder frame = ClientFrame.newBuilder();
            List<JsonNode> expected = new ArrayList<>();
            for (int requests = random.nextInt(5); requests > 0; requests--) {
                JsonNode payload = values.object(4);
                frame.addRequests(request(random.nextLong(), "a.b" + i, payload));
                expected.add(payload);
            }
            ClientFrame sent = frame.build();
            List<ProtoRequest> read = ProtoFrame.read(sent.toByteArray()).requests();
            assertThat(read).hasSameSizeAs(expected);
            for (int at = 0; at < read.size(); at++) {
                assertThat(read.get(at).id()).isEqualTo(sent.getRequests(at).getId());
                assertThat(read.get(at).command()).isEqualTo("a.b" + i);
                assertThat(read.get(at).parseTree()).isEqualTo(expected.get(at));
            }
        }
    }

    @Test
    void heapEstimateOfFrameStillCountsValidRequestsThatFollowAMalformedRequest() {
        Value large =
                Value.newBuilder().setJson("[" + "{},".repeat(999) + "{}]").build();
        ByteString valid = ClientFrame.newBuilder()
                .addRequests(Request.newBuilder().putPayload("value", large))
                .build()
                .toByteString();
        // An argument whose first field has no number.
        byte[] malformed = {ProtobufTags.FRAME_REQUEST, 3, ProtobufTags.REQUEST_PAYLOAD, 1, 0};
        byte[] frame = ByteString.copyFrom(malformed).concat(valid).toByteArray();

        assertThat(ProtoFrame.read(frame).requests().getLast().parseTree().get("value"))
                .hasSize(1_000);
        assertThat(ProtoFrameCodec.heapBytes(frame)).isGreaterThan(ProtoFrameCodec.heapBytes(valid.toByteArray()));
    }

    @Test
    void heapEstimateIncludesRequestsWithoutArguments() {
        byte[] frame = ClientFrame.newBuilder()
                .addAllRequests(Collections.nCopies(1_000, Request.getDefaultInstance()))
                .build()
                .toByteArray();

        assertThat(ProtoFrameCodec.heapBytes(frame)).isBetween(100_000L, 250_000L);
    }

    @Test
    void corruptFramesFailOnlyWithTheMalformedErrorCode() {
        Random random = new Random(TestSeed.get());
        RandomValues values = new RandomValues(random);
        int refused = 0;
        for (int i = 0; i < FRAMES; i++) {
            byte[] whole = ClientFrame.newBuilder()
                    .addRequests(request(i, "kv.set", values.object(3)))
                    .addRequests(request(i, "kv.get", values.object(1)))
                    .build()
                    .toByteArray();
            for (int damage = 0; damage < DAMAGES; damage++) {
                byte[] bytes = damaged(random, whole);
                try {
                    ProtoFrame.read(bytes).requests().forEach(ProtoRequest::payload);
                } catch (SynapException e) {
                    assertThat(e.code()).isEqualTo(ErrorCode.MALFORMED);
                    refused++;
                }
            }
        }
        assertThat(refused).isGreaterThan(FRAMES);
    }

    private static byte[] damaged(Random random, byte[] whole) {
        byte[] bytes = random.nextInt(4) == 0 ? Arrays.copyOf(whole, random.nextInt(whole.length)) : whole.clone();
        // Lengths and tags are at the start of each message, so most of the damage goes there.
        int reach = random.nextBoolean() ? Math.min(40, bytes.length) : bytes.length;
        for (int flips = random.nextInt(3); flips >= 0 && reach > 0; flips--) {
            bytes[random.nextInt(reach)] = (byte) random.nextInt(256);
        }
        return bytes;
    }

    @Test
    void corruptRequestDoesNotAffectOtherRequestsInTheFrame() {
        byte[] bytes = ClientFrame.newBuilder()
                .addRequests(Request.newBuilder().setId(1).setCommand("a").putPayload("x", text("\u00e4")))
                .addRequests(Request.newBuilder().setId(2).setCommand("b").putPayload("x", text("y")))
                .build()
                .toByteArray();
        int umlaut = 0;
        while (bytes[umlaut] != (byte) 0xc3) {
            umlaut++;
        }
        bytes[umlaut] = (byte) 0xff;
        List<ProtoRequest> read = ProtoFrame.read(bytes).requests();
        assertThat(refused(() -> read.get(0).payload())).isEqualTo(ErrorCode.MALFORMED);
        assertThat(read.get(0).id()).isEqualTo(1);
        assertThat(read.get(1).payload().text("x")).isEqualTo("y");
    }

    private static Value text(String text) {
        return Value.newBuilder().setText(text).build();
    }

    @Test
    void excessiveNestingIsRejected() {
        assertThat(read(nested(63)).isArray()).isTrue();
        assertThat(refused(() -> read(nested(64)))).isEqualTo(ErrorCode.MALFORMED);
        assertThat(refused(() -> read(nested(5_000)))).isEqualTo(ErrorCode.MALFORMED);
    }

    private JsonNode read(ByteString value) {
        Request request =
                Request.newBuilder().putPayload("x", Value.getDefaultInstance()).build();
        assertThat(request.getPayloadCount()).isOne();
        // The library refuses to write deeply nested values, so the test adds the outer levels itself.
        ByteString entry = field(1, ByteString.copyFromUtf8("x")).concat(field(2, value));
        byte[] frame = field(1, field(3, entry)).toByteArray();
        return ProtoFrame.read(frame).requests().getFirst().payload().requireNode("x");
    }

    private static ByteString nested(int levels) {
        ByteString value =
                Value.newBuilder().setList(Values.getDefaultInstance()).build().toByteString();
        for (int i = 1; i < levels; i++) {
            value = field(7, field(1, value));
        }
        return value;
    }

    private static ByteString field(int number, ByteString content) {
        ByteString.Output out = ByteString.newOutput();
        out.write(number << 3 | 2);
        int rest = content.size();
        for (; rest > 0x7f; rest >>>= 7) {
            out.write(rest | 0x80);
        }
        out.write(rest);
        return out.toByteString().concat(content);
    }

    @Test
    void duplicateArgumentNameIsRejected() {
        ByteString entry = field(1, ByteString.copyFromUtf8("x")).concat(field(2, ByteString.EMPTY));
        byte[] frame = field(1, field(3, entry).concat(field(3, entry))).toByteArray();
        assertThat(refused(() -> ProtoFrame.read(frame).requests().getFirst().payload()))
                .isEqualTo(ErrorCode.MALFORMED);
    }

    @Test
    void unknownFieldsAreSkipped() {
        ByteString value = field(5, ByteString.copyFromUtf8("v")).concat(field(15, ByteString.copyFromUtf8("new")));
        ByteString entry = field(1, ByteString.copyFromUtf8("x")).concat(field(2, value));
        byte[] frame = field(9, entry).concat(field(1, field(3, entry))).toByteArray();
        assertThat(ProtoFrame.read(frame).requests().getFirst().payload().text("x"))
                .isEqualTo("v");
    }

    @Test
    void frameWithTooManyRequestsIsRejected() {
        byte[] frame = new byte[2 * (ProtoFrame.REQUESTS_MAX + 1)];
        for (int i = 0; i < frame.length; i += 2) {
            frame[i] = 1 << 3 | 2;
        }
        assertThat(ProtoFrame.read(Arrays.copyOf(frame, frame.length - 2)).requests())
                .hasSize(ProtoFrame.REQUESTS_MAX);
        assertThat(refused(() -> ProtoFrame.read(frame))).isEqualTo(ErrorCode.MALFORMED);
    }

    @Test
    void nanIsRejected() {
        ByteString value = Value.newBuilder().setFraction(Double.NaN).build().toByteString();
        assertThat(refused(() -> read(value))).isEqualTo(ErrorCode.MALFORMED);
    }
}
