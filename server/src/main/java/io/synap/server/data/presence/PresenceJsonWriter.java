package io.synap.server.data.presence;

import io.synap.server.core.value.ResultEncoder;

/** Writes members as JSON. Stateless. */
final class PresenceJsonWriter {

    private PresenceJsonWriter() {}

    static void write(ResultEncoder out, PresentMember member) {
        out.beginObject().name("member").text(member.id());
        writeInfo(out, member);
        out.name("connections").number(member.connections());
        out.name("since").number(member.sinceMillis()).endObject();
    }

    static void writeInfo(ResultEncoder out, PresentMember member) {
        out.name("info");
        if (member.info().length() == 0) {
            out.nullValue();
        } else {
            out.verbatim(member.info().toArray());
        }
    }
}
