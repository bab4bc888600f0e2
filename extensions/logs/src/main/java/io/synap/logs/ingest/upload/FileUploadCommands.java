package io.synap.logs.ingest.upload;

import static io.synap.logs.descriptor.FileUploadDescriptors.WAIT;
import static io.synap.logs.descriptor.LogCommandFields.DELETED;
import static io.synap.logs.descriptor.LogCommandFields.HARD;
import static io.synap.logs.descriptor.LogCommandFields.ID;
import static io.synap.logs.descriptor.LogCommandFields.NAME;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.client.error.IndeterminateException;
import io.synap.client.error.ServerFaultException;
import io.synap.client.error.SynapClientException;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.command.ResourceIds;
import io.synap.extension.command.StorageErrorMapper;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.descriptor.FileUploadDescriptors;
import io.synap.logs.ingest.LogIngester;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.logs.store.MiningControlMessage;
import io.synap.logs.store.ProjectMetadataStore;
import io.synap.logs.store.UploadedFileIds;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.TextEncoding;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles the commands that upload, list and delete a project's log files. An upload appends its lines to the project's
 * input room (a stream), from which a background worker mines patterns and writes searchable records. Thread-safe.
 *
 * <p>A request stores all its files or none. After a failure, a purge follows their lines in the input. If the purge
 * cannot be appended, as after a crash, the next start or upload appends it. So a retry never doubles a line.
 */
public final class FileUploadCommands {
    /** Selects the route's own HTTP success status. */
    private static final int DEFAULT_STATUS = 0;

    private static final Logger LOG = LoggerFactory.getLogger(FileUploadCommands.class);
    private static final int FILES_MAX = 10_000;
    private static final int NAME_CHARS_MAX = 255;

    /** The size limit of a form, excluding file content. */
    private static final int FORM_BYTES_MAX = 1 << 20;

    private static final Duration MALWARE_SCAN_TIMEOUT = Duration.ofSeconds(60);
    private static final Duration MINING_WAIT = Duration.ofSeconds(60);
    private static final Duration PURGE_WAIT = Duration.ofSeconds(10);
    private static final int HTTP_ACCEPTED = 202;

    private final LogProjectStore store;
    private final ProjectMetadataStore metadata;
    private final MalwareScanner scanner;
    private final BooleanSupplier isPrimary;
    private final BiPredicate<String, Duration> indexEraser;
    /** The running uploads by file id. Updated together with the metadata store. */
    private final Map<String, LogFileUpload> activeUploads = new ConcurrentHashMap<>();

    private final List<Consumer<UploadedFileMetadata>> removalListeners = new CopyOnWriteArrayList<>();

    /**
     * @param isPrimary whether this server is the primary, and therefore runs all active uploads
     * @param indexEraser removes a project's deleted records from the search index, and tells whether it did so in time
     */
    public FileUploadCommands(
            LogProjectStore store, BooleanSupplier isPrimary, BiPredicate<String, Duration> indexEraser) {
        this.indexEraser = indexEraser;
        this.store = store;
        this.metadata = store.metadata();
        this.scanner = new MalwareScanner(
                store.settings().scanCommand(), store.settings().scanIcap(), MALWARE_SCAN_TIMEOUT);
        this.isPrimary = isPrimary;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(FileUploadDescriptors.UPLOAD_FILE, this::upload);
        handlers.add(FileUploadDescriptors.LIST_FILES, this::list);
        handlers.add(FileUploadDescriptors.GET_FILE, this::get);
        handlers.add(FileUploadDescriptors.DELETE_FILE, this::delete);
    }

    /**
     * Adds a listener that removes the data derived from a hard-deleted file. It runs after the patterns are rebuilt, and
     * must be idempotent.
     */
    public void addRemovalListener(Consumer<UploadedFileMetadata> listener) {
        removalListeners.add(listener);
    }

    /** Removes the lines of the uploads that a crash or a failover has interrupted. Call on becoming the primary. */
    public void start() {
        metadata.runExclusively(() -> {
            for (UploadedFileMetadata file : metadata.list(UploadedFileMetadata.KIND)) {
                try {
                    if (isAbandoned(file) && metadata.isPresent(file.project())) {
                        rollBackAbandoned(file);
                    }
                } catch (SynapClientException | SynapException e) {
                    // The project's next upload tries again.
                    LOG.warn("the interrupted upload {} cannot be removed: {}", file.id(), e.getMessage());
                }
            }
        });
    }

    /** Ends the uploads to a project that has been deleted. They append no line after this has returned. */
    public void cancelUploads(String project) {
        activeUploads.values().stream()
                .filter(upload -> upload.file().project().equals(project))
                .forEach(LogFileUpload::cancel);
    }

    private ExtensionReply upload(ExtensionRequest request) throws IOException {
        LogProjectRooms rooms = store.rooms(request.project());
        boolean waits = request.flag(WAIT);
        boolean isForm = request.header("content-type").toLowerCase(Locale.ROOT).startsWith("multipart/");
        long bytesMax = store.settings().uploadBytesMax() + (isForm ? FORM_BYTES_MAX : 0);
        String length = request.header("content-length");
        if (length.matches("\\d{1,18}") && Long.parseLong(length) > bytesMax) {
            throw LimitedInputStream.tooLarge();
        }
        List<UploadedFileMetadata> files = storeAll(request, isForm, bytesMax);
        files.forEach(file -> notifyCompleted(request, file));
        try {
            boolean timedOut = waits && !rooms.awaitCommit(files.getLast().lastOffset(), MINING_WAIT);
            List<UploadedFileStatus> statuses = statuses(rooms, () -> files);
            ObjectNode json = statuses.getFirst().toJson();
            // The reply describes the first file. Further files of a multipart form are listed under "others".
            statuses.stream()
                    .skip(1)
                    .forEach(other -> json.withArrayProperty("others").add(other.toJson()));
            return ExtensionReply.of(timedOut ? HTTP_ACCEPTED : DEFAULT_STATUS, json);
        } catch (SynapException e) {
            throw notRetryable(e, describeStored(files));
        } catch (SynapClientException e) {
            throw notRetryable(StorageErrorMapper.of(e), describeStored(files));
        }
    }

    private static String describeStored(List<UploadedFileMetadata> files) {
        return "the upload is complete, so do not repeat it: "
                + files.stream().map(UploadedFileMetadata::id).collect(Collectors.joining(", "));
    }

    private List<UploadedFileMetadata> storeAll(ExtensionRequest request, boolean isForm, long bytesMax) {
        List<LogFileUpload> uploads = new ArrayList<>();
        boolean isReceived = false;
        try {
            receiveAll(request, isForm, bytesMax, uploads);
            isReceived = true;
            return recordResults(request.project(), uploads, "");
        } catch (IOException e) {
            throw rollBack(request, uploads, toReadError(e));
        } catch (IndeterminateException | ServerFaultException e) {
            // The results may be stored, and a purge would then leave completed files without lines. If they are not,
            // the files are abandoned.
            throw isReceived
                    ? notRetryable(
                            StorageErrorMapper.of(e),
                            "the outcome is unknown, so repeat the upload only if the list of files shows it as failed")
                    : rollBack(request, uploads, e);
        } catch (RuntimeException e) {
            throw rollBack(request, uploads, e);
        } finally {
            metadata.runExclusively(() ->
                    uploads.forEach(upload -> activeUploads.remove(upload.file().id())));
        }
    }

    /** @param uploads receives each upload as it starts */
    private void receiveAll(ExtensionRequest request, boolean isForm, long bytesMax, List<LogFileUpload> uploads)
            throws IOException {
        try (InputStream body = decodeBody(request, bytesMax)) {
            if (!isForm) {
                receiveFile(request, "", body, uploads);
                return;
            }
            MultipartReader form = new MultipartReader(body, request.header("content-type"));
            for (Optional<String> name = form.nextFile(); name.isPresent(); name = form.nextFile()) {
                receiveFile(request, name.get(), form, uploads);
            }
        }
        if (uploads.isEmpty()) {
            throw ExtensionRequest.invalid("the form has no file");
        }
    }

    /** Removes the lines of a failed request, and returns its error. */
    private RuntimeException rollBack(ExtensionRequest request, List<LogFileUpload> uploads, RuntimeException cause) {
        uploads.forEach(upload -> recordFailure(request, upload, cause));
        SynapException error = switch (cause) {
            case SynapException refusal -> refusal;
            case SynapClientException failure -> StorageErrorMapper.of(failure);
            default -> null;
        };
        if (error == null) {
            return cause;
        }
        if (uploads.stream().allMatch(upload -> upload.lines() == 0)) {
            // The entry of a file without lines only records the attempt.
            request.caller().markUnchanged();
            return error;
        }
        return notRetryable(error, "the stored lines are discarded, so repeat the whole upload");
    }

    /** Replaces an error that would promise that nothing was executed. */
    private static SynapException notRetryable(SynapException error, String outcome) {
        return new SynapException(
                error.code().retryIsSafe() ? ErrorCode.UPLOAD_INCOMPLETE : error.code(),
                error.getMessage() + " (" + outcome + ")");
    }

    private static SynapException toReadError(IOException cause) {
        ErrorCode code = switch (cause) {
            case SocketTimeoutException _ -> ErrorCode.REQUEST_TIMEOUT;
            case InterruptedIOException _ -> ErrorCode.SHUTTING_DOWN;
            default -> ErrorCode.MALFORMED;
        };
        return new SynapException(
                code,
                "the file cannot be read to its end: "
                        + Objects.requireNonNullElse(cause.getMessage(), "it is incomplete"));
    }

    private static InputStream decodeBody(ExtensionRequest request, long bytesMax) throws IOException {
        InputStream body = new LimitedInputStream(request.body(), bytesMax);
        return switch (request.header("content-encoding").strip().toLowerCase(Locale.ROOT)) {
            case "", "identity" -> body;
            case "gzip", "x-gzip" -> LimitedInputStream.gunzip(body, bytesMax);
            default -> throw new SynapException(ErrorCode.UNSUPPORTED_MEDIA_TYPE, "the Content-Encoding must be gzip");
        };
    }

    private void receiveFile(
            ExtensionRequest request, String nameInForm, InputStream content, List<LogFileUpload> uploads)
            throws IOException {
        String name = validatedBaseName(request.text(NAME, nameInForm));
        String firstId = uploads.isEmpty() ? null : uploads.getFirst().file().id();
        LogFileUpload upload =
                registerUpload(request.project(), name, firstId, content, LogIngester.encodingOf(request));
        uploads.add(upload);
        upload.run(scanner);
    }

    /** Validates the file name and strips the directory that some clients send. */
    private static String validatedBaseName(String path) {
        String name = path.substring(Math.max(path.lastIndexOf('/'), path.lastIndexOf('\\')) + 1);
        if (name.length() > NAME_CHARS_MAX || name.chars().anyMatch(Character::isISOControl)) {
            throw ExtensionRequest.invalid(
                    "the name of a file has at most " + NAME_CHARS_MAX + " printable characters");
        }
        return name.isEmpty() ? "upload.log" : name;
    }

    private LogFileUpload registerUpload(
            String project, String name, @Nullable String firstId, InputStream content, TextEncoding encoding) {
        String id = UploadedFileIds.random();
        UploadedFileMetadata file = new UploadedFileMetadata(
                project,
                id,
                name,
                /* bytes= */ 0,
                /* lines= */ 0,
                /* lastOffset= */ -1,
                "",
                store.nowMillis(),
                /* endedMillis= */ 0,
                /* deletedMillis= */ 0,
                /* isAtomic= */ true,
                firstId);
        return metadata.exclusively(() -> {
            LogFileUpload upload = new LogFileUpload(store, file, content, encoding);
            List<UploadedFileMetadata> files = metadata.list(UploadedFileMetadata.KIND, project);
            files.stream().filter(this::isAbandoned).forEach(this::rollBackAbandoned);
            if (files.size() >= FILES_MAX) {
                throw new SynapException(
                        ErrorCode.LIMIT_REACHED,
                        "a project has at most " + FILES_MAX + " files; delete some with hard=true");
            }
            metadata.put(UploadedFileMetadata.KIND, project, id, file);
            activeUploads.put(id, upload);
            return upload;
        });
    }

    /** Whether the upload has ended without a result. A deleted file is left to its delete. */
    private boolean isAbandoned(UploadedFileMetadata file) {
        return file.isAtomic()
                && file.endedMillis() == 0
                && file.deletedMillis() == 0
                && !activeUploads.containsKey(file.id());
    }

    /**
     * The results of a large form take several writes, so other files of its request can be marked as completed. They
     * go first, because only the abandoned file shows that they must.
     */
    private void rollBackAbandoned(UploadedFileMetadata file) {
        metadata.list(UploadedFileMetadata.KIND, file.project()).stream()
                .filter(other -> other.request().equals(file.request())
                        && other.endedMillis() != 0
                        && other.error().isEmpty())
                .forEach(this::purgeAndMarkAbandoned);
        purgeAndMarkAbandoned(file);
    }

    private void purgeAndMarkAbandoned(UploadedFileMetadata file) {
        requestPurge(file);
        metadata.put(
                UploadedFileMetadata.KIND,
                file.project(),
                file.id(),
                file.withResult(0, 0, -1, UploadedFileStatus.ABANDONED, store.nowMillis()));
    }

    /** Does not wait for the worker, which applies the purge before it reads any later line. */
    private void requestPurge(UploadedFileMetadata file) {
        var _ = store.rooms(file.project())
                .sendControlMessageAndWait(
                        MiningControlMessage.PURGE_SOURCE, file.id().getBytes(UTF_8), Duration.ZERO);
    }

    private void recordFailure(ExtensionRequest request, LogFileUpload upload, RuntimeException cause) {
        UploadedFileMetadata file = upload.file();
        boolean hasUserMessage = cause instanceof SynapException || cause instanceof SynapClientException;
        String errorMessage = hasUserMessage ? String.valueOf(cause.getMessage()) : "internal error";
        boolean mayHaveLines = upload.lines() > 0 || cause instanceof IndeterminateException;
        // Keep no metadata for content that is not a log, or for an attempt rejected by backpressure.
        boolean discardsFile = !mayHaveLines
                && cause instanceof SynapException refusal
                && Set.of(ErrorCode.UNSUPPORTED_MEDIA_TYPE, ErrorCode.INVALID_ARGUMENT, ErrorCode.TOO_MANY_REQUESTS)
                        .contains(refusal.code());
        try {
            if (mayHaveLines && !upload.isCancelled()) {
                requestPurge(file);
            }
            if (discardsFile) {
                metadata.remove(UploadedFileMetadata.KIND, file.project(), file.id());
            }
            recordResults(file.project(), List.of(upload), errorMessage)
                    .forEach(ended -> notifyCompleted(request, ended));
        } catch (SynapClientException | SynapException e) {
            // A file with no end time and no active upload is reported as failed, and the next upload rolls it back.
            LOG.warn("the failure of the upload {} cannot be stored: {}", file.id(), e.getMessage());
        }
    }

    /**
     * Returns the final metadata of uploads, and stores it in one write, except for files that have been removed.
     *
     * @param error the failure message; empty on success
     */
    private List<UploadedFileMetadata> recordResults(String project, List<LogFileUpload> uploads, String error) {
        return metadata.exclusively(() -> {
            Map<String, UploadedFileMetadata> ended = new LinkedHashMap<>();
            for (LogFileUpload upload : uploads) {
                String id = upload.file().id();
                long lines = error.isEmpty() ? upload.lines() : 0;
                ended.put(
                        id,
                        metadata.find(UploadedFileMetadata.KIND, project, id)
                                .orElse(upload.file())
                                .withResult(upload.bytes(), lines, upload.lastOffset(), error, store.nowMillis()));
            }
            metadata.replaceAll(UploadedFileMetadata.KIND, project, ended);
            return List.copyOf(ended.values());
        });
    }

    private static void notifyCompleted(ExtensionRequest request, UploadedFileMetadata file) {
        Map<String, Object> data = new LinkedHashMap<>(Map.of(
                "project",
                file.project(),
                "id",
                file.id(),
                "name",
                file.name(),
                "bytes",
                file.bytes(),
                "lines",
                file.lines()));
        if (!file.error().isEmpty()) {
            data.put("error", file.error());
        }
        request.caller().publishCompletion("upload", file.error().isEmpty(), data);
    }

    private ExtensionReply list(ExtensionRequest request) {
        boolean deleted = request.flag(DELETED);
        return UploadedFileStatus.FIELDS.query(
                request,
                statuses(
                                store.rooms(request.project()),
                                () -> metadata.list(UploadedFileMetadata.KIND, request.project()))
                        .stream()
                        .filter(status -> (status.file().deletedMillis() != 0) == deleted),
                UploadedFileStatus::toJson);
    }

    private ExtensionReply get(ExtensionRequest request) {
        return ExtensionReply.of(statuses(
                        store.rooms(request.project()),
                        () -> List.of(requireFile(request, /* includeDeleted= */ false)))
                .getFirst()
                .toJson());
    }

    private List<UploadedFileStatus> statuses(
            LogProjectRooms rooms, Supplier<List<UploadedFileMetadata>> filesSupplier) {
        Map<String, LogFileUpload> uploads = new HashMap<>();
        // Read both atomically, or an upload that finishes in between would appear aborted.
        List<UploadedFileMetadata> files = metadata.exclusively(() -> {
            uploads.putAll(activeUploads);
            return filesSupplier.get();
        });
        long committedOffset = rooms.checkpoint().inputOffset();
        UploadedFileWarnings warnings = new UploadedFileWarnings(rooms);
        return files.stream()
                .map(file -> UploadedFileStatus.of(
                        file, uploads.get(file.id()), isPrimary.getAsBoolean(), committedOffset, warnings))
                .toList();
    }

    private UploadedFileMetadata requireFile(ExtensionRequest request, boolean includeDeleted) {
        String id = ResourceIds.checkId("file", request.text(ID));
        return metadata.find(UploadedFileMetadata.KIND, request.project(), id)
                .filter(file -> includeDeleted || file.deletedMillis() == 0)
                .orElseThrow(() -> new SynapException(ErrorCode.FILE_NOT_FOUND, "no file has the id '" + id + "'"));
    }

    /** Returns whether the worker has removed the file's records, and has rebuilt the patterns without them, in time. */
    private static boolean purge(LogProjectRooms rooms, String id) {
        long deadlineNanos = System.nanoTime() + PURGE_WAIT.toNanos();
        return rooms.sendControlMessageAndWait(MiningControlMessage.PURGE_SOURCE, id.getBytes(UTF_8), PURGE_WAIT)
                && rooms.awaitCheckpoint(
                                        checkpoint -> checkpoint.remineOffset() < 0,
                                        Duration.ofNanos(deadlineNanos - System.nanoTime()))
                                .remineOffset()
                        < 0;
    }

    private ExtensionReply delete(ExtensionRequest request) {
        boolean hard = request.flag(HARD);
        LogProjectRooms rooms = store.rooms(request.project());
        UploadedFileMetadata file = metadata.exclusively(() -> {
            UploadedFileMetadata stored = requireFile(request, hard);
            if (stored.deletedMillis() == 0) {
                metadata.put(
                        UploadedFileMetadata.KIND,
                        stored.project(),
                        stored.id(),
                        stored.withDeletedMillis(store.nowMillis()));
            }
            return stored;
        });
        String id = file.id();
        Optional.ofNullable(activeUploads.get(id)).ifPresent(LogFileUpload::cancel);
        // The soft-deleted metadata entry hides the records until the worker has purged them. It goes last, so that the
        // request can be repeated after a timeout or a crash.
        boolean removed = hard && purge(rooms, id);
        if (removed) {
            removalListeners.forEach(listener -> listener.accept(file));
            removed = indexEraser.test(file.project(), PURGE_WAIT);
        }
        if (removed) {
            metadata.remove(UploadedFileMetadata.KIND, request.project(), id);
        }
        return ExtensionReply.of(
                hard && !removed ? HTTP_ACCEPTED : DEFAULT_STATUS,
                SnakeCaseJson.object().put("id", id).put("deleted", true).put("removed", removed));
    }
}
