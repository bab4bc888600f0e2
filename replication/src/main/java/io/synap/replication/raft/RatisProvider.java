package io.synap.replication.raft;

import io.synap.protocol.file.OwnerOnlyFiles;
import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.jspecify.annotations.Nullable;

/** Apache Ratis with its gRPC transport, on the operating system's sockets and files. Stateless. */
final class RatisProvider implements RaftProvider {
    private static final int CHECKPOINT_ENTRIES = 2_048;

    @Override
    public RaftServer newServer(ServerOptions options) throws IOException {
        // Ratis creates its files with the permissions of the umask.
        var _ = OwnerOnlyFiles.createDirectories(options.directory().resolve(AppliedIndex.RAFT_DIRECTORY));
        Parameters parameters = new Parameters();
        RaftTls tls = options.groupClient().tls();
        if (tls != null) {
            parameters.put(RaftTransport.TLS, tls, RaftTls.class);
        }
        parameters.put(RaftTransport.GUARD, options.termGuard(), RaftTermGuard.class);
        GrpcConfigKeys.Server.setServicesCustomizer(
                parameters,
                (services, _) -> new AppendStreamInterceptor(options.termGuard(), options.onAppendStreamClosed())
                        .addTo(services.intercept(new DurableRaftReplyInterceptor(options.stateMachine()))));
        RaftServer.Builder builder = RaftServer.newBuilder()
                .setStateMachine(options.stateMachine())
                .setServerId(options.serverId())
                .setParameters(parameters)
                .setProperties(RatisProperties.of(options.directory(), options.host(), options.self()))
                .setOption(options.hasRaftLog() ? StartupOption.RECOVER : StartupOption.FORMAT);
        options.initialGroup().ifPresent(builder::setGroup);
        return builder.build();
    }

    @Override
    public Clients newClients(@Nullable RaftTls tls) {
        return new RaftClientFactory(tls)::create;
    }

    @Override
    public Storage storage(FileStore files, Path directory) {
        return new RatisStorage(files, directory);
    }

    @Override
    public int checkpointEntries() {
        return CHECKPOINT_ENTRIES;
    }

    @Override
    public void ensurePortFree(String host, int port) throws IOException {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(host, port));
        }
    }

    @Override
    public void probe(ClusterMember member, int timeoutMillis) throws IOException {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(member.host(), member.port()), timeoutMillis);
        }
    }

    @Override
    public void reconnect(RaftServer.Division member, RaftPeerId peer) {
        // The interrupt makes Ratis cancel pending RPCs instead of waiting three seconds for each channel.
        Thread.currentThread().interrupt();
        try {
            RaftTransport.unguarded(member).getProxies().resetProxy(peer);
        } finally {
            var _ = Thread.interrupted();
        }
    }
}
