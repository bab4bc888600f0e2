package io.synap.replication.raft;

import io.synap.replication.files.FileStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;

/**
 * The port to the Raft implementation: its server, its RPC clients, its sockets and its files. A server uses
 * {@link #RATIS}; the cluster simulator substitutes a model of it. The port keeps Ratis' interfaces and value types.
 * Implementations are thread-safe, and their methods may block.
 */
public interface RaftProvider {
    RaftProvider RATIS = new RatisProvider();

    /**
     * The parameters of a member's Raft server.
     *
     * @param host the address to listen on
     * @param directory the data directory
     * @param hasRaftLog whether the directory has a Raft log to recover
     * @param initialGroup the group to start with; empty if the group is added later
     * @param termGuard must intercept the RPCs of other members
     * @param onAppendStreamClosed called when a leader's AppendEntries stream ends
     */
    record ServerOptions(
            RaftGroupClient groupClient,
            ClusterMember self,
            String host,
            FileStore files,
            Path directory,
            boolean hasRaftLog,
            Optional<RaftGroup> initialGroup,
            RaftStateMachine stateMachine,
            RaftTermGuard termGuard,
            Runnable onAppendStreamClosed) {
        public RaftPeerId serverId() {
            return self.id();
        }
    }

    /** Creates clients that send their RPCs to one member, without retries. */
    @FunctionalInterface
    interface Clients {
        RaftClient create(RaftGroup group, RaftPeerId member, TimeDuration timeout);
    }

    /** Receives the entries of a stored Raft log, each with the file that contains it. */
    @FunctionalInterface
    interface EntrySink {
        void accept(Path file, LogEntryProto entry) throws IOException;
    }

    /** The Raft log, vote and configuration in a data directory. Only a stopped member's storage may be changed. */
    interface Storage {
        /** Returns the id of the cluster that the log belongs to; null if there is no log. */
        @Nullable
        RaftGroupId clusterId() throws IOException;

        /**
         * Verifies the files, and removes a torn tail and the entries that a full sync has replaced.
         *
         * @return the last entry that the data directory or the log contains; -1 for none
         */
        long verifyAndRepair(RaftGroupId id, @Nullable AppliedIndex applied) throws IOException;

        /** Whether a configuration with voters is stored. */
        boolean hasConfiguration(RaftGroupId id) throws IOException;

        /** Replaces the stored configuration entry durably. */
        void storeConfiguration(RaftGroupId id, LogEntryProto entry) throws IOException;

        /** Whether the log continues after the applied entry without a gap or a conflict. */
        boolean continuesAfter(AppliedIndex applied) throws IOException;

        /** Returns the last entry that can be purged while one of the two amounts is retained; negative for none. */
        long lastPurgeableIndex(long retainedBytes, long retainedEntries);

        /** Reads the entries after this index in order. The sink can also receive earlier ones. */
        void readEntriesAfter(long index, EntrySink sink) throws IOException;

        /** Fails if the log is known to have had entries after this one, which is the last that can be read. */
        void ensureEndsAt(long term, long index) throws IOException;

        /** Replaces the storage durably by an empty one of this cluster. */
        void reset(RaftGroupId id) throws IOException;

        void delete() throws IOException;
    }

    /** Creates a server that is not yet started. */
    RaftServer newServer(ServerOptions options) throws IOException;

    Clients newClients(@Nullable RaftTls tls);

    Storage storage(FileStore files, Path directory);

    /** Returns the number of applied entries after which the state machine takes a checkpoint at the latest. */
    int checkpointEntries();

    /** Fails if the server could not listen on this address. */
    void ensurePortFree(String host, int port) throws IOException;

    /**
     * Opens and closes a TCP connection to a member.
     *
     * @throws java.net.ConnectException if the connection is refused
     */
    void probe(ClusterMember member, int timeoutMillis) throws IOException;

    /** Replaces a member's connections to a peer, and fails the RPCs in flight. */
    void reconnect(RaftServer.Division member, RaftPeerId peer);
}
