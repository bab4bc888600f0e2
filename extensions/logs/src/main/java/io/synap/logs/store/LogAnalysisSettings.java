package io.synap.logs.store;

import io.synap.extension.redaction.RedactionSettings;
import io.synap.extension.settings.AiSettings;
import io.synap.extension.settings.PublicLinkSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The settings of log analysis; the server's section {@code logs} explains them. Immutable.
 *
 * @param workerThreads 0 if only separate workers consume
 * @param memoryBytesMax heap for the patterns of all projects that a worker has loaded
 * @param heapBytesMax heap for patterns, running jobs and requests together
 * @param retention of a project that names none
 * @param backlogBytesMax compressed input of a project above which senders must wait
 * @param requestBytesMax of a request with lines, after it is decompressed
 * @param uploadBytesMax of a file, after it is decompressed
 * @param scanCommand a program that gets each uploaded file on its standard input; empty for none
 * @param scanIcap the URL of an ICAP service that checks each uploaded file; empty for none
 * @param listenHost where sources listen
 * @param allowedPorts on which sources may listen, such as {@code 5140-5149}
 * @param allowedFolders below which files may be followed
 * @param commands the programs that sources may run, by name
 * @param allowedHosts that sources may poll
 * @param requestRetentionBytes of the request records of a project without history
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
