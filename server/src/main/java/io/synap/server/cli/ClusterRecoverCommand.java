package io.synap.server.cli;

import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.text.Plural;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FeatureLevelFile;
import io.synap.replication.fullsync.HashSeed;
import io.synap.replication.raft.ClusterMember;
import io.synap.replication.raft.ClusterQuorumRecovery;
import io.synap.replication.raft.RaftLogTail;
import io.synap.server.config.SynapConfig;
import io.synap.server.core.logging.LoggingSetup;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.tls.AcceptedPemFiles;
import io.synap.server.core.tls.CertificateReloader;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Bootstraps a cluster from the data folder of a stopped member after quorum loss. */
@Command(
        name = "recover",
        description = "After quorum loss, bootstrap a cluster from the folder of a stopped member. Shows only "
                + "the plan without --yes.",
        mixinStandardHelpOptions = true)
final class ClusterRecoverCommand implements Callable<Integer> {
    static final String APPLIED_ONLY_HELP =
            "Leave out the entries of a member's Raft log that it has not applied, although they can be acknowledged"
                    + " writes.";

    @Mixin
    private ConfigCliOptions options = new ConfigCliOptions();

    @Option(names = "--yes", description = "Recover. The former members can then join only with empty folders.")
    private boolean confirmed;

    @Option(names = "--applied-only", description = APPLIED_ONLY_HELP)
    private boolean appliedOnly;

    @Option(
            names = "--assume-down",
            paramLabel = "NAME",
            description = "Assume that this member is down, without contacting it.")
    private List<String> assumedDown = new ArrayList<>();

    @Override
    public Integer call() throws IOException {
        LoggingSetup.quiet();
        SynapConfig config = options.load();
        Path folder = config.persistence().dir().toAbsolutePath().normalize();
        if (!DataDirectoryChecks.hasData(folder)) {
            throw new IOException(folder + " contains no data of Synap; name the survivor's folder with --data");
        }
        DiskFileStore files = new DiskFileStore();
        SecureRandom random = new SecureRandom();
        FeatureLevelFile.ensureAtMost(FeatureLevel.MAX, files, folder);
        EngineOptions engineOptions =
                new EngineOptions(HashSeed.of(files, folder, random), LruLfuMode.LRU, EngineOptions.VALUE_BYTES_LIMIT);
        try (StorageEngine engine = new StorageEngine(engineOptions);
                ClusterQuorumRecovery recovery =
                        new ClusterQuorumRecovery(files, folder, engine, Clock.systemUTC(), random)) {
            print(recovery.verifyMembersDownAndPlan(
                    CertificateReloader.loadRaftTls(config.tls(), new AcceptedPemFiles()), assumedDown));
            if (confirmed) {
                recovery.recover(!appliedOnly);
            }
        }
        System.out.println(
                confirmed
                        ? "Recovered. Start this member as before, and then the others with empty folders."
                        : "Nothing was recovered. Repeat the command with --yes, on one survivor only.");
        return ServerExitCodes.OK;
    }

    private void print(ClusterQuorumRecovery.Plan plan) {
        RaftLogTail.Summary tail = plan.tail();
        System.out.println("former members: "
                + plan.members().stream().map(ClusterMember::name).collect(Collectors.joining(", ")));
        System.out.println("last entry:     term " + tail.term() + ", index " + tail.index());
        System.out.println("may be missing: writes that were acknowledged after " + plan.newest());
        if (plan.missingEntries() > 0) {
            System.out.println("warning: at least "
                    + Plural.of(plan.missingEntries(), "committed entry is", "committed entries are") + " missing");
        }
        tail.warnings().forEach(warning -> System.out.println("warning: " + warning));
        if (appliedOnly) {
            System.out.println("warning: the tail is left out, with its acknowledged writes (--applied-only)");
        }
    }
}
