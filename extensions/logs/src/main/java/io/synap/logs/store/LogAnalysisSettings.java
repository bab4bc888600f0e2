package io.synap.logs.store;

import io.synap.extension.redaction.RedactionSettings;
import io.synap.extension.settings.AiSettings;
import io.synap.extension.settings.PublicLinkSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The log analysis settings, documented in the server's {@code logs} section. Immutable.
 *
 * @param workerThreads 0 if only standalone workers consume
 * @param memoryBytesMax the heap limit for the patterns of all projects that a worker has loaded
 * @param heapBytesMax the combined heap limit for patterns, running jobs and requests
 * @param retention the default project retention
 * @param backlogBytesMax a project's compressed input size above which senders must wait
 * @param requestBytesMax the decompressed size limit of an ingest request
 * @param uploadBytesMax the decompressed size limit of an uploaded file
 * @param scanCommand a scanner that receives each uploaded file on stdin; empty for none
 * @param scanIcap the URL of an ICAP service that scans each uploaded file; empty for none
 * @param listenHost the bind address of sources
 * @param allowedPorts the ports that sources may listen on, such as {@code 5140-5149}
 * @param allowedFolders the directories whose files may be tailed
 * @param commands the programs that sources may run, by name
 * @param allowedHosts the hosts that sources may poll
 * @param requestRetentionBytes the size limit for the request records of a project without history
 */
public record LogAnalysisSettings(
        int workerThreads,
        SemanticSearchSettings meaning,
        RedactionSettings redaction,
        AiSettings ai,
        long memoryBytesMax,
        long heapBytesMax,
        LogIndexSettings index,
        Duration retention,
        long retentionBytes,
        long backlogBytesMax,
        long requestBytesMax,
        long uploadBytesMax,
        AnalysisRetention analyses,
        PublicLinkSettings links,
        String scanCommand,
        String scanIcap,
        String listenHost,
        List<String> allowedPorts,
        List<Path> allowedFolders,
        Map<String, String> commands,
        List<String> allowedHosts,
        long requestRetentionBytes,
        LogHistorySettings history) {}
