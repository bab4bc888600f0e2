package io.synap.server.core.value;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.InvalidProtocolBufferException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.v1.Answer;
import io.synap.protocol.v1.Event;
import io.synap.protocol.v1.ServerFrame;
import io.synap.protocol.v1.Value;
import io.synap.server.testkit.TestSeed;
import io.synap.testoutput.TestEffort;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The output is the same as that of protobuf's own library, which can also read it. */
final class ProtoResultEncoderTest {
    private static final int VALUES = TestEffort.of(750, 3_000);

    private final ProtoResultEncoder out = ProtoResultEncoder.forResponses(16);
    private final ByteBuf frame = Unpooled.buffer();

    private ServerFrame sent() {
        try {
            return ServerFrame.parseFrom(ByteBufUtil.getBytes(frame));
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    private void send() {
        out.copyTo(frame);
        out.clear();
    }

    private Value answered() {
        send();
        return sent().getMessages(0).getAnswer().getPayload();
    }

    @Test
    void randomValuesRoundTripWithMinimalEncoding() {
        Random random = new Random(TestSeed.get());
        RandomValues values = new RandomValues(random);
        for (int i = 0; i < VALUES; i++) {
            frame.clear();
            List<JsonNode> expected = new ArrayList<>();
            for (int answers = random.nextInt(3); answers >= 0; answers--) {
                JsonNode value = values.next();
                values.write(out.beginResponse(expected.size() * 100_000L), value);
                send();
                expected.add(value);
            }
            ServerFrame read = sent();
            assertThat(read.getSerializedSize()).isEqualTo(frame.readableBytes());
            assertThat(read.getMessagesCount()).isEqualTo(expected.size());
            for (int at = 0; at < expected.size(); at++) {
                Answer answer = read.getMessages(at).getAnswer();
                assertThat(answer.getId()).isEqualTo(at * 100_000L);
                assertThat(answer.getSuccess()).isTrue();
                assertThat(RandomValues.tree(answer.getPayload())).isEqualTo(expected.get(at));
            }
        }
    }

    @Test
    void encodedEventFieldsAreReusedAcrossSubscriptions() throws InvalidProtocolBufferException {
        RandomValues values = new RandomValues(new Random(TestSeed.get()));
        for (int i = 0; i < VALUES / 10; i++) {
            frame.clear();
            ProtoResultEncoder members = ProtoResultEncoder.forEvent(16);
            JsonNode expected = values.object(3);
            expected.properties().forEach(each -> values.write(members.name(each.getKey()), each.getValue()));
            byte[] event = ProtoFrameCodec.event("message", "17-4", members);
            byte[] head = ProtoFrameCodec.eventHead("s1");
            ProtoFrameCodec.event(frame, head, event);
            assertThat(frame.readableBytes()).isEqualTo(ProtoFrameCodec.eventBytes(head, event));
            ProtoFrameCodec.event(frame, ProtoFrameCodec.eventHead(null), event);
            ServerFrame read = sent();
            Event named = read.getMessages(0).getEvent();
            assertThat(named.getSubscription()).isEqualTo("s1");
            assertThat(named.getType()).isEqualTo("message");
            assertThat(named.getCursor()).isEqualTo("17-4");
            assertThat(RandomValues.tree(named.getMembersMap())).isEqualTo(expected);
            assertThat(read.getMessages(1).getEvent())
                    .isEqualTo(named.toBuilder().clearSubscription().build());
        }
    }

    @Test
    void errorReplacesPartialOutputWithCodeAndMessage() {
        out.beginResponse(1).beginObject().name("half");
        out.replaceWithError(7, ErrorCode.KEY_TOO_LARGE, "the key is too long");
        send();
        Answer answer = sent().getMessages(0).getAnswer();
        assertThat(answer)
                .isEqualTo(Answer.newBuilder()
                        .setId(7)
                        .setCode("KEY_TOO_LARGE")
                        .setError("the key is too long")
                        .build());
    }

    @Test
    void responseDecodesCorrectlyWhenALargeValueBypassesTheEncoderBuffer() {
        byte[] large = new byte[100_000];
        out.beginResponse(3)
                .beginObject()
                .name("before")
                .number(1)
                .name("inner")
                .beginObject();
        out.name("value")
                .reserveGap(false, large.length)
                .name("list")
                .beginArray()
                .number(2)
                .endArray();
        out.endObject().name("behind").text("x").endObject();
        out.copyBeforeGap(frame);
        frame.writeBytes(large);
        out.copyAfterGap(frame);
        JsonNode read = RandomValues.tree(sent().getMessages(0).getAnswer().getPayload());
        assertThat(read.toString())
                .isEqualTo("{\"before\":1,\"inner\":{\"value\":\""
                        + Base64.getEncoder().encodeToString(large) + "\",\"list\":[2]},\"behind\":\"x\"}");
    }

    @Test
    void truncatingOutputToAnEarlierSizeDiscardsElementsWrittenSince() {
        out.beginResponse(1).beginObject().name("keys").beginArray().text("kept");
        int size = out.size();
        out.beginObject().name("a").text("b".repeat(300)).endObject();
        out.truncate(size);
        out.endArray().name("count").number(1).endObject();
        assertThat(RandomValues.tree(answered()).toString()).isEqualTo("{\"keys\":[\"kept\"],\"count\":1}");
    }

    @Test
    void fieldWithBinaryValueKeepsItsNameInsteadOfGettingABase64Suffix() {
        NativeByteString bytes = new NativeByteString().set(new byte[] {(byte) 0xff, 0});
        out.beginResponse(1).beginObject();
        ValueJsonCodec.writeField(out, "value", bytes.address(), bytes.length());
        ValueJsonCodec.writeKey(out, bytes);
        out.endObject();
        assertThat(RandomValues.tree(answered()).toString()).isEqualTo("{\"value\":\"/wA=\",\"key\":\"/wA=\"}");
    }

    @Test
    void storedJsonIsPassedThroughVerbatim() {
        NativeByteString text = new NativeByteString().set("{\"a\": 1.50}");
        ValueJsonCodec.writeAsJson(out.beginResponse(1), text.address(), text.length());
        assertThat(answered().getJson()).isEqualTo("{\"a\": 1.50}");
    }

    @Test
    void bytesAppendedToANonEmptyArrayAreEncodedAsNumbers() {
        NativeByteString bytes = new NativeByteString().set("ab".getBytes(StandardCharsets.UTF_8));
        out.beginResponse(1).beginArray().number(1);
        out.octets(bytes.address(), 2);
        out.endArray();
        assertThat(RandomValues.tree(answered()).toString()).isEqualTo("[1,97,98]");
    }
}
