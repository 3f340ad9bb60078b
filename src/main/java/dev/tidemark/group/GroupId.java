package dev.tidemark.group;

import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;

/** Identifies a group by its stream and its name. */
public record GroupId(StreamName stream, String name) {

    /** @throws Problem bad request, if the name isn't valid for a group */
    public GroupId {
        GroupLimits.checkName("group", name);
    }

    /** The error for a request to this group if it doesn't exist. */
    public Problem absent() {
        return Problem.notFound("stream '" + stream + "' has no group '" + Problem.quote(name) + "'")
                .with("group", name);
    }

    @Override
    public String toString() {
        return "group '" + Problem.visible(name) + "' of stream '" + stream + "'";
    }
}
