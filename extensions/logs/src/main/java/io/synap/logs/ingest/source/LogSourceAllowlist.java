package io.synap.logs.ingest.source;

import io.synap.extension.http.AllowedHosts;
import io.synap.logs.store.LogAnalysisSettings;
import io.synap.logs.store.LogSourceDefinition;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;

/**
 * Checks log sources against the allowed ports, folders, commands and hosts. Violations throw a SynapException with
 * SOURCE_REFUSED. Immutable.
 */
final class LogSourceAllowlist {

    private final LogAnalysisSettings settings;
    private final AllowedHosts hosts;

    LogSourceAllowlist(LogAnalysisSettings settings) {
        this.settings = settings;
        hosts = new AllowedHosts("logs.allowed_hosts", settings.allowedHosts(), ErrorCode.SOURCE_REFUSED);
    }

    void check(LogSourceDefinition source) {
        if (source.port() != 0 && settings.allowedPorts().stream().noneMatch(range -> contains(range, source.port()))) {
            throw refusal("logs.allowed_ports does not have the port " + source.port());
        }
        if (!source.path().isEmpty()) {
            var _ = resolveAllowedFile(Path.of(source.path()));
        }
        if (!source.command().isEmpty()) {
            var _ = command(source.command());
        }
        if (!source.url().isEmpty()) {
            hosts.check(URI.create(source.url()));
        }
    }

    private static boolean contains(String range, int port) {
        String[] bounds = range.split("-", 2);
        return port >= Integer.parseInt(bounds[0].strip())
                && port <= Integer.parseInt(bounds[bounds.length - 1].strip());
    }

    /** Resolves symbolic links in the existing part of the path, and checks that the result is in an allowed folder. */
    Path resolveAllowedFile(Path path) {
        Path realPath = resolveLinks(path);
        var _ = folderOf(realPath, path);
        return realPath;
    }

    /**
     * Returns the outermost allowed folder that contains the resolved path.
     *
     * @param displayPath the path to show in the error message
     */
    Path folderOf(Path realPath, Path displayPath) {
        return settings.allowedFolders().stream()
                .map(LogSourceAllowlist::resolveLinks)
                .filter(folder -> realPath.startsWith(folder) && !realPath.equals(folder))
                .min(Comparator.comparingInt(Path::getNameCount))
                .orElseThrow(() -> refusal(displayPath
                        + " is not below a folder of logs.allowed_folders, or is a link that leads out of them"));
    }

    private static Path resolveLinks(Path path) {
        Path absolute = path.toAbsolutePath();
        try {
            return absolute.toRealPath();
        } catch (IOException e) {
            Path parent = absolute.getParent();
            return parent == null
                    ? absolute
                    : resolveLinks(parent).resolve(absolute.getFileName()).normalize();
        }
    }

    /** Returns the configured command line with this name. */
    String command(String name) {
        String command = settings.commands().get(name);
        if (command == null) {
            throw refusal("logs.commands has no command with this name");
        }
        return command;
    }

    /** Filters the resolved addresses of an allowed URL to those that a source may connect to. */
    List<InetAddress> addresses(URI url, List<InetAddress> resolved) {
        return hosts.allowedAddresses(url, resolved);
    }

    private static SynapException refusal(String message) {
        return new SynapException(ErrorCode.SOURCE_REFUSED, message);
    }
}
