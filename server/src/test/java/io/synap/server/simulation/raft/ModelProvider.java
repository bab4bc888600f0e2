package io.synap.server.simulation.raft;

import io.synap.replication.files.FileStore;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.RaftProvider;
import io.synap.replication.raft.RaftTls;
import io.synap.server.simulation.disk.SimulatedDisk;
import io.synap.server.simulation.network.MessageConnection;
import io.synap.server.simulation.runtime.SimulatedProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/** The Raft implementation of one simulated process. Confined to the simulation. */
record ModelProvider(RaftModel model, SimulatedProcess process, SimulatedDisk disk) implements RaftProvider {
    @Override
    public RaftServer newServer(ServerOptions options) {
        return new ModelServer(this, options).ratis;
    }

    @Override
    public Clients newClients(@Nullable RaftTls tls) {
        return (group, member, timeout) -> new ModelClient(model.network, group, member, timeout).asRatis();
    }

    @Override
    public ModelStorage storage(FileStore files, Path directory) {
        return new ModelStorage(model, files, directory);
    }

    @Override
    public int checkpointEntries() {
        return model.checkpointEntries();
    }

    @Override
    public void ensurePortFree(String host, int port) throws IOException {
        model.network.listen(port, MessageConnection::close).close();
    }

    @Override
    public void probe(ClusterMember member, int timeoutMillis) throws IOException {
        CompletableFuture<MessageConnection> connecting = model.network.open(member.host(), member.port());
        try {
            var _ = RpcChannel.await(connecting, timeoutMillis);
        } finally {
            connecting.cancel(false);
            var _ = connecting.thenAccept(MessageConnection::close);
        }
    }

    @Override
    public void reconnect(RaftServer.Division member, RaftPeerId peer) {
        member.getRaftServer().getServerRpc().handleException(peer, new IOException("reconnecting"), true);
    }
}
