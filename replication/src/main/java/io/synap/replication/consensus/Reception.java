package io.synap.replication.consensus;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Handles membership RPCs and delegates all other calls. Thread-safe. */
final class Reception implements Office {
    /** The prefix of membership requests and responses. */
    static final String PREFIX = "about members: ";

    private static final ByteBuffer PREFIX_BYTES = StandardCharsets.UTF_8.encode(PREFIX);

    private final Office office;
    private volatile UnaryOperator<String> answers = question -> "";
    private volatile boolean removed;

    Reception(Office office) {
        this.office = office;
    }

    /** Sets the handler of requests with {@link #PREFIX}. It must not block. */
    void answerBy(UnaryOperator<String> present) {
        answers = present;
    }

    /** Whether the leader has said that this server is no member. That is no failure if a spare has replaced it. */
    boolean isRemoved() {
        return removed;
    }

    @Override
    public CompletableFuture<byte[]> answer(ByteBuffer question) {
        int length = Math.min(question.remaining(), PREFIX.length());
        if (!question.slice(question.position(), length).equals(PREFIX_BYTES)) {
            return office.answer(question);
        }
        String text = StandardCharsets.UTF_8.decode(question).toString().substring(length);
        return CompletableFuture.completedFuture((PREFIX + answers.apply(text)).getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void failed(Throwable reason) {
        if (reason instanceof AgreedState.RemovedException) {
            removed = true;
        } else {
            office.failed(reason);
        }
    }

    @Override
    public void leads(long term) {
        office.leads(term);
    }

    @Override
    public void follows(@Nullable String leader) {
        office.follows(leader);
    }

    @Override
    public void deposed() {
        office.deposed();
    }

    @Override
    public CompletableFuture<Void> handOver(long client, String successor) {
        return office.handOver(client, successor);
    }

    @Override
    public void misses(String member) {
        office.misses(member);
    }

    @Override
    public void needsCopy(String member) {
        office.needsCopy(member);
    }

    @Override
    public boolean differs(String member, long term, long number) {
        return office.differs(member, term, number);
    }
}
