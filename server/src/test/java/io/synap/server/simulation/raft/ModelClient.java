package io.synap.server.simulation.raft;

import io.synap.server.simulation.network.SimulatedNetwork;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.api.AdminApi;
import org.apache.ratis.client.api.BlockingApi;
import org.apache.ratis.client.api.GroupManagementApi;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupInfoRequest;
import org.apache.ratis.protocol.GroupListRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.AlreadyClosedException;
import org.apache.ratis.util.TimeDuration;

/** Ratis' blocking client for one member, without retries. Confined to the simulation. */
final class ModelClient {
    private final ClientId id = ClientId.emptyClientId();
    private final RaftGroupId groupId;
    private final RaftPeerId member;
    private final long timeoutMillis;
    private final RpcChannel channel;
    private boolean isClosed;

    ModelClient(SimulatedNetwork network, RaftGroup group, RaftPeerId member, TimeDuration timeout) {
        this.groupId = group.getGroupId();
        this.member = member;
        this.timeoutMillis = timeout.toLong(TimeUnit.MILLISECONDS);
        this.channel = new RpcChannel(network, group.getPeer(member));
    }

    RaftClient asRatis() {
        return PartialProxy.of(RaftClient.class, (method, _) -> switch (method) {
            case "io" -> PartialProxy.of(BlockingApi.class, this::send);
            case "admin" -> PartialProxy.of(AdminApi.class, this::send);
            case "getGroupManagementApi" -> PartialProxy.of(GroupManagementApi.class, this::send);
            case "close" -> {
                isClosed = true;
                channel.reset();
                yield null;
            }
            default -> throw PartialProxy.unsupported(method);
        });
    }

    private Object send(String method, Object[] arguments) throws IOException {
        if (isClosed) {
            throw new AlreadyClosedException("the client is closed");
        }
        RaftClientRequest request = switch (method) {
            case "list" -> new GroupListRequest(id, member, groupId, 0);
            case "info" -> new GroupInfoRequest(id, member, (RaftGroupId) arguments[0], 0);
            case "setConfiguration" ->
                new SetConfigurationRequest(id, member, groupId, 0, (SetConfigurationRequest.Arguments) arguments[0]);
            case "sendStaleRead" ->
                RaftClientRequest.newBuilder()
                        .setClientId(id)
                        .setServerId(member)
                        .setGroupId(groupId)
                        .setMessage((Message) arguments[0])
                        .setType(RaftClientRequest.staleReadRequestType((Long) arguments[1]))
                        .build();
            default -> throw PartialProxy.unsupported(method);
        };
        return channel.callAndWait(request, timeoutMillis);
    }
}
