package io.synap.logs.query.records;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.ExtensionReply;
import io.synap.extension.command.ExtensionRequest;
import io.synap.logs.descriptor.LogSearchDescriptors;
import io.synap.logs.store.LogProjectRooms;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.Permission;
import java.util.List;

/** Lists the records of one project, or of all that the caller may read. Thread-safe. */
public final class LogRecordCommands {
    private final LogProjectStore store;

    public LogRecordCommands(LogProjectStore store) {
        this.store = store;
    }

    public void register(ExtensionHandler.Registry handlers) {
        handlers.add(LogSearchDescriptors.LIST_RECORDS, this::list);
        handlers.add(LogSearchDescriptors.LIST_ALL_RECORDS, this::listAll);
    }

    private ExtensionReply list(ExtensionRequest request) {
        return newPager(request).readPage(List.of(store.projectId(request)));
    }

    private ExtensionReply listAll(ExtensionRequest request) {
        return newPager(request)
                .readPage(store.metadata()
                        .activeProjectIds()
                        .filter(LogRecordQuery.compileProjectFilter(request.arguments()))
                        .filter(id -> request.caller().hasPermission(Permission.READ, id))
                        .toList());
    }

    private LogRecordPager newPager(ExtensionRequest request) {
        // Validate the filters even if there are no records.
        var _ = LogRecordQuery.compileRecordFilter(request.arguments());
        return new LogRecordPager(store, request, LogProjectRooms.RECORDS, project -> {
            LogRecordQuery query = new LogRecordQuery(store, project, request.arguments());
            return event -> query.candidateRecords(event).stream()
                    .map(found -> new Row(query, found))
                    .toList();
        });
    }

    private record Row(LogRecordQuery query, LogRecordQuery.Found found) implements LogRecordPager.Row {
        @Override
        public int index() {
            return found.index();
        }

        @Override
        public boolean matches() {
            return query.matches(found);
        }

        @Override
        public ObjectNode json() {
            return LogRecordQuery.toJson(found);
        }

        @Override
        public long chars() {
            return LogRecordQuery.estimateJsonChars(found.entry());
        }
    }
}
