package io.synap.server.transport.websocket;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.synap.server.core.dispatch.SubscriptionEvent;
import io.synap.server.core.socket.EventLoopTimeSlices;
import io.synap.server.core.value.BufferedResultEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * The output of one connection. It is collected during a turn of the event loop, then kept in order until the log is
 * synced and the socket accepts it. Confined to its event loop. While there is no output it holds no buffer.
 */
final class WebSocketOutput {
    /** Above this size a new buffer is started, because a growing buffer is copied. */
    private static final int GATHERED_BYTES_MAX = 64 * 1024;

    private static final int FIRST_BYTES = 256;
    /** Shorter messages are not worth compressing. */
    private static final int COMPRESSED_BYTES_MIN = 512;
    /** The parts of a large reply written per turn of the event loop. */
    private static final int PARTS_PER_TURN = 16;
    /** The position of output that was written in this turn. The real position is known at the end of the turn. */
    private static final long OPEN = -1;

    /** One or more complete frames, or a large reply. */
    private static final class Part {
        final @Nullable ByteBuf frames;
        final SubprotocolCodec.@Nullable Parts large;

        @Nullable
        ForwardedReplyFragments passed;

        long position = OPEN;
        boolean started;
        boolean closes;

        Part(@Nullable ByteBuf frames, SubprotocolCodec.@Nullable Parts large) {
            this.frames = frames;
            this.large = large;
        }

        int bytes() {
            return frames == null ? 0 : frames.readableBytes();
        }

        void release() {
            if (frames != null) {
                frames.release();
            }
            if (large != null) {
                large.close();
            }
        }
    }

    private final WebSocketEndpoint loop;
    private final ChannelHandlerContext context;
    private final SubprotocolCodec codec;
    private final @Nullable PerMessageDeflate deflation;
    private final Runnable drain;
    private final boolean joins;
    private final boolean binary;

    private @Nullable ByteBuf gathered;
    private @Nullable ArrayDeque<Part> parts;
    private long heldBytes;
    private long written;
    private long turnPosition;
    private boolean unflushed;
    /** Whether the current message will be compressed. */
    private boolean staged;

    /**
     * @param forGroup whether it goes to a {@link ForwardingLinkClient}, where each reply or event is a binary message
     * @param drain continues to send in a later turn
     */
    WebSocketOutput(
            WebSocketEndpoint loop,
            ChannelHandlerContext context,
            SubprotocolCodec codec,
            @Nullable PerMessageDeflate deflation,
            boolean forGroup,
            Runnable drain) {
        this.joins = codec.supportsBatching() && !forGroup;
        this.binary = codec.isBinary() || forGroup;
        this.loop = loop;
        this.context = context;
        this.codec = codec;
        this.deflation = deflation;
        this.drain = drain;
        context.channel().config().setWriteBufferWaterMark(WebSocketFlowControl.UNSENT);
    }

    /** All unsent bytes, including those in the socket's queue. */
    long bytes() {
        ByteBuf open = gathered;
        return heldBytes + (open == null ? 0 : open.readableBytes()) + unsentBytes();
    }

    /** Bytes that the socket has not sent yet. */
    long unsentBytes() {
        ChannelOutboundBuffer unsent = context.channel().unsafe().outboundBuffer();
        return unsent == null ? 0 : unsent.totalPendingWriteBytes();
    }

    /** About how much the socket has sent. It grows only while the client reads. */
    long sentBytes() {
        ChannelOutboundBuffer unsent = context.channel().unsafe().outboundBuffer();
        return written - unsentBytes() + (unsent == null ? 0 : unsent.currentProgress());
    }

    void answer(BufferedResultEncoder content) {
        ByteBuf target = begin(joins ? content.size() : content.copiedBytes(), opcode());
        content.copyTo(target);
        end(target, opcode());
    }

    /** Writes an event. Returns its length. */
    int event(byte[] head, SubscriptionEvent event) {
        int length = codec.eventBytes(head, event);
        ByteBuf target = begin(length, opcode());
        codec.writeEvent(target, head, event);
        end(target, opcode());
        return length;
    }

    /** Sends a reply or an event that another group has encoded. */
    void forwarded(byte[] content) {
        echo(binary, content);
    }

    /** Sends a large reply of another group. Later output waits until it is complete. */
    void forwarded(ForwardedReplyFragments large) {
        seal();
        Part part = new Part(null, null);
        part.passed = large;
        add(part);
        loop.metrics().sent(1, 0);
    }

    /** Sends a message unchanged. */
    void echo(boolean isBinary, byte[] content) {
        int opcode = isBinary ? WebSocketFrameHeader.BINARY : WebSocketFrameHeader.TEXT;
        ByteBuf target = begin(content.length, opcode);
        target.writeBytes(content);
        end(target, opcode);
    }

    private int opcode() {
        return binary ? WebSocketFrameHeader.BINARY : WebSocketFrameHeader.TEXT;
    }

    /** The buffer for the content of a message of this length. */
    private ByteBuf begin(int length, int opcode) {
        staged = !joins && isCompressed(length);
        if (staged) {
            return loop.staging();
        }
        ByteBuf target = gather(length);
        if (!joins) {
            WebSocketFrameHeader.write(target, WebSocketFrameHeader.FIN | opcode, length);
        }
        return target;
    }

    private void end(ByteBuf written, int opcode) {
        if (!joins) {
            loop.metrics().sent(1, written.readableBytes());
        }
        if (staged) {
            ByteBuf compressed = compress(written);
            ByteBuf target = gather(compressed.readableBytes());
            WebSocketFrameHeader.write(
                    target, WebSocketFrameHeader.FIN | WebSocketFrameHeader.RSV1 | opcode, compressed.readableBytes());
            target.writeBytes(compressed);
            compressed.release();
        }
        ByteBuf open = gathered;
        if (open != null && open.readableBytes() > GATHERED_BYTES_MAX) {
            seal();
        }
    }

    private boolean isCompressed(int length) {
        return deflation != null && length >= COMPRESSED_BYTES_MIN;
    }

    private ByteBuf compress(ByteBuf content) {
        PerMessageDeflate agreed = deflation;
        if (agreed == null) {
            throw new IllegalStateException("no compression was negotiated");
        }
        ByteBuf compressed = context.alloc().heapBuffer(content.readableBytes() / 4 + 64);
        agreed.deflate(
                content.array(), content.arrayOffset() + content.readerIndex(), content.readableBytes(), compressed);
        return compressed;
    }

    private ByteBuf gather(int more) {
        ByteBuf open = gathered;
        if (open == null) {
            open = context.alloc().directBuffer(Math.max(FIRST_BYTES, more + WebSocketFrameHeader.BYTES_MAX));
            if (joins) {
                open.setIndex(WebSocketFrameHeader.BYTES_MAX, WebSocketFrameHeader.BYTES_MAX);
            }
            gathered = open;
        }
        return open;
    }

    /** The collected frames. Replies and events in one message get their common header here. */
    private ByteBuf takeGathered(ByteBuf open) {
        gathered = null;
        if (!joins) {
            return open;
        }
        int length = open.readableBytes();
        loop.metrics().sent(1, length);
        int first = WebSocketFrameHeader.FIN | opcode();
        ByteBuf frame = open;
        if (isCompressed(length)) {
            ByteBuf staged = loop.staging();
            staged.writeBytes(open);
            open.release();
            ByteBuf compressed = compress(staged);
            frame = context.alloc().directBuffer(WebSocketFrameHeader.BYTES_MAX + compressed.readableBytes());
            frame.setIndex(WebSocketFrameHeader.BYTES_MAX, WebSocketFrameHeader.BYTES_MAX)
                    .writeBytes(compressed);
            compressed.release();
            first |= WebSocketFrameHeader.RSV1;
        }
        return headed(frame, first);
    }

    /** Writes a header before a payload, which starts where the longest header would end. */
    private static ByteBuf headed(ByteBuf frame, int first) {
        int length = frame.readableBytes();
        int end = frame.writerIndex();
        int start = WebSocketFrameHeader.BYTES_MAX - WebSocketFrameHeader.bytes(length);
        frame.setIndex(0, start);
        WebSocketFrameHeader.write(frame, first, length);
        return frame.setIndex(start, end);
    }

    /** Sends a large reply in parts, as fast as the socket accepts them. Each part is a fragment of one message. */
    void large(SubprotocolCodec.Parts large) {
        seal();
        add(new Part(null, large));
        loop.metrics().sent(1, 0);
    }

    /** Sends the close frame after all other output. */
    void close(int code, String reason) {
        seal();
        Part last = new Part(closeFrame(code, reason), null);
        last.closes = true;
        add(last);
    }

    private ByteBuf closeFrame(int code, String reason) {
        byte[] text = reason.getBytes(StandardCharsets.UTF_8);
        int length = Math.min(text.length, WebSocketFrameHeader.CONTROL_BYTES_MAX - 2);
        while (length < text.length && length > 0 && (text[length] & 0xc0) == 0x80) {
            length--;
        }
        boolean coded = code != CloseCode.NO_STATUS;
        ByteBuf frame = context.alloc().directBuffer(WebSocketFrameHeader.CONTROL_BYTES_MAX + 2);
        WebSocketFrameHeader.write(
                frame, WebSocketFrameHeader.FIN | WebSocketFrameHeader.CLOSE, coded ? length + 2 : 0);
        if (coded) {
            frame.writeShort(code).writeBytes(text, 0, length);
        }
        return frame;
    }

    /** Sends a ping or a pong before all waiting output, because it does not depend on the log. */
    void control(int opcode, byte[] payload) {
        ByteBuf frame = context.alloc().directBuffer(payload.length + 2);
        WebSocketFrameHeader.write(frame, WebSocketFrameHeader.FIN | opcode, payload.length);
        write(frame.writeBytes(payload));
    }

    private void seal() {
        ByteBuf open = gathered;
        if (open != null) {
            add(new Part(takeGathered(open), null));
        }
    }

    private void add(Part part) {
        ArrayDeque<Part> queue = parts;
        if (queue == null) {
            queue = new ArrayDeque<>(4);
            parts = queue;
        }
        queue.add(part);
        heldBytes += part.bytes();
    }

    /** The output of this turn must wait until the log is synced up to this position. */
    void await(long position) {
        turnPosition = Math.max(turnPosition, position);
    }

    /** Ends a turn: sends its output now, or when the log is synced. */
    void endTurn() {
        long position = turnPosition;
        turnPosition = 0;
        ByteBuf open = gathered;
        if (open != null) {
            ByteBuf frames = takeGathered(open);
            if (parts == null && position <= loop.synced()) {
                write(frames);
            } else {
                add(new Part(frames, null));
            }
        }
        if (parts != null) {
            hold(position);
            send();
        }
        flush();
    }

    private void hold(long position) {
        ArrayDeque<Part> queue = parts;
        if (queue == null) {
            return;
        }
        boolean open = false;
        for (Iterator<Part> last = queue.descendingIterator(); last.hasNext(); ) {
            Part part = last.next();
            if (part.position != OPEN) {
                break;
            }
            part.position = position;
            open = true;
        }
        if (open && position > loop.synced()) {
            loop.commands().gate().await(position, drain);
        }
    }

    private void send() {
        ArrayDeque<Part> queue = parts;
        Part head = queue == null ? null : queue.peek();
        while (queue != null && head != null && head.position <= loop.synced()) {
            SubprotocolCodec.Parts large = head.large;
            if (large != null) {
                if (!sendLarge(head, large)) {
                    return;
                }
                large.close();
            } else if (head.passed != null && head.passed.isCut() && queue.getLast().closes) {
                head = skipToClose(queue);
                continue;
            } else if (head.passed != null && !sendForwarded(head.passed)) {
                return;
            } else if (head.frames != null) {
                heldBytes -= head.bytes();
                write(head.frames);
            }
            queue.remove();
            head = queue.peek();
        }
        if (queue != null && queue.isEmpty()) {
            parts = null;
        }
    }

    /** No message may follow an unfinished one, but the close frame may (RFC 6455, section 5.4). Returns that frame. */
    private Part skipToClose(ArrayDeque<Part> queue) {
        while (!queue.element().closes) {
            Part dropped = queue.remove();
            heldBytes -= dropped.bytes();
            dropped.release();
        }
        return queue.element();
    }

    /** Writes the fragments that have arrived, as far as the socket accepts them. Returns true after the last one. */
    private boolean sendForwarded(ForwardedReplyFragments large) {
        while (large.hasFrames() && context.channel().isWritable()) {
            ByteBuf frame = large.next();
            loop.metrics().sent(0, frame.readableBytes());
            write(frame);
        }
        return large.isComplete() && !large.hasFrames();
    }

    /** Writes as much of a large reply as the socket accepts. Returns true when it is complete. */
    private boolean sendLarge(Part part, SubprotocolCodec.Parts large) {
        for (int i = 0; i < PARTS_PER_TURN; i++) {
            if (!context.channel().isWritable()) {
                return false;
            }
            BufferedResultEncoder out = loop.largeOutput(codec);
            boolean last = large.next(out);
            if (out.size() == 0 && !last) {
                break;
            }
            ByteBuf frame = context.alloc().directBuffer(out.size() + 2 * WebSocketFrameHeader.BYTES_MAX);
            frame.setIndex(WebSocketFrameHeader.BYTES_MAX, WebSocketFrameHeader.BYTES_MAX);
            out.copyTo(frame);
            loop.metrics().sent(0, frame.readableBytes());
            write(headed(frame, (part.started ? 0 : opcode()) | (last ? WebSocketFrameHeader.FIN : 0)));
            part.started = true;
            if (last) {
                return true;
            }
        }
        EventLoopTimeSlices.next(context.executor(), drain);
        return false;
    }

    private void write(ByteBuf frames) {
        if (!context.channel().isActive()) {
            frames.release();
            return;
        }
        written += frames.readableBytes();
        unflushed = true;
        var _ = context.write(frames, context.voidPromise());
    }

    void flush() {
        if (unflushed) {
            unflushed = false;
            context.flush();
        }
    }

    /** Whether output waits until the log is synced. */
    boolean awaitsLog() {
        Part head = parts == null ? null : parts.peek();
        return head != null && head.position > loop.synced();
    }

    /** Whether everything was written to the socket. */
    boolean isEmpty() {
        return parts == null && gathered == null;
    }

    /** Runs the action when all output is sent, or cannot be sent. */
    void whenSent(Runnable action) {
        unflushed = false;
        context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(sent -> action.run());
    }

    void release() {
        ByteBuf open = gathered;
        gathered = null;
        if (open != null) {
            open.release();
        }
        ArrayDeque<Part> queue = parts;
        parts = null;
        heldBytes = 0;
        if (queue != null) {
            queue.forEach(Part::release);
        }
    }
}
