package dev.tidemark.group;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;

/** Names a group. */
public record GroupId(StreamName stream, String name) {

    /** @throws Problem bad request, if no group can have the name */
    public GroupId {
        GroupLimits.checkName("group", name);
    }

    public Problem absent() {
        return Problem.notFound("stream '" + stream + "' has no group '" + Problem.quote(name) + "'")
                .with("group", name);
    }

    @Override
    public String toString() {
        return "group '" + Problem.visible(name) + "' of stream '" + stream + "'";
    }
}
