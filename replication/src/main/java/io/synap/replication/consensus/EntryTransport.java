package io.synap.replication.consensus;

import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.util.TimeDuration;

/**
 * The gRPC transport of Ratis, which creates this class by its name. No state. While a member reads nothing, its leader polls the
 * connection. Ratis would do that as often as it may send entries: 5,000 times a second, for as long as the member is away.
 */
final class EntryTransport implements RpcType {

    @Override
    public String name() {
        return EntryTransport.class.getName();
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
        return new GrpcFactory(parameters) {
            @Override
            public LogAppender newLogAppender(RaftServer.Division server, LeaderState leader, FollowerInfo member) {
                return new GrpcLogAppender(server, leader, member) {
                    // Only the polling uses this method.
                    @Override
                    protected TimeDuration getWaitTimeMin() {
                        return TimeDuration.ONE_MILLISECOND;
                    }
                };
            }
        };
    }
}
