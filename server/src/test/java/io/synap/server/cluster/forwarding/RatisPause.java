package io.synap.server.cluster.forwarding;

import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;

/** Pauses the threads of one in-process member at an injection point of Ratis, until it is closed. Thread-safe. */
final class RatisPause implements AutoCloseable {
    /** The member has received the request to take over. */
    static final String TAKE_OVER = "RaftServerImpl.startLeaderElection";

    /** The member has received entries. It still answers heartbeats. */
    static final String APPEND = "RaftServerImpl.appendEntries";

    private final String point;
    private final CompletableFuture<Void> reached = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();

    RatisPause(String point, String member) {
        this.point = point;
        CodeInjectionForTesting.put(point, (local, _, arguments) -> {
            boolean isHeartbeat = Stream.of(arguments)
                    .anyMatch(
                            each -> each instanceof AppendEntriesRequestProto append && append.getEntriesCount() == 0);
            if (!isHeartbeat && String.valueOf(local).startsWith(member + "_")) {
                reached.complete(null);
                released.join();
            }
            return true;
        });
    }

    boolean isReached() {
        return reached.isDone();
    }

    @Override
    public void close() {
        CodeInjectionForTesting.remove(point);
        released.complete(null);
    }
}
