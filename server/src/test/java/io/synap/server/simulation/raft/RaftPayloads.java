package io.synap.server.simulation.raft;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftClientRequest;

/** Selects requests of the Raft model on the simulated network. Stateless. */
public final class RaftPayloads {
    private RaftPayloads() {}

    /** Selects the request with which a leader asks its successor to start an election. */
    public static Predicate<Object> timeoutNow() {
        return payload -> payload instanceof RpcChannel.Request request
                && request.body() instanceof StartLeaderElectionRequestProto;
    }

    /** Selects the appends whose first entry has a size in this range. */
    public static Predicate<Object> entryOfSize(int bytesMin, int bytesMax) {
        return payload -> payload instanceof RpcChannel.Request request
                && request.body() instanceof AppendEntriesRequestProto append
                && append.getEntriesCount() > 0
                && append.getEntries(0).getSerializedSize() >= bytesMin
                && append.getEntries(0).getSerializedSize() <= bytesMax;
    }

    /** Selects the RPCs between shard groups by their name, and by their body, which has one character for each byte. */
    public static Predicate<Object> shardGroupRpc(String name, Predicate<String> bodies) {
        return payload -> {
            if (payload instanceof RpcChannel.Request request
                    && request.body() instanceof RaftClientRequest call
                    && call.getMessage() != null) {
                String content = call.getMessage().getContent().toString(ISO_8859_1);
                // The name follows its length.
                int index = content.indexOf((char) name.length() + name);
                return index >= 0 && bodies.test(content.substring(index + 1 + name.length()));
            }
            return false;
        };
    }
}
