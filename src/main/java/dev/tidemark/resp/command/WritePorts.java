package dev.tidemark.resp.command;

import dev.tidemark.event.Limits;
import dev.tidemark.group.Groups;
import dev.tidemark.ingest.Writes;

/** The parts of the server that a port with {@code resp.write} uses besides reads. */
public record WritePorts(Writes writes, Groups groups, Limits limits) {}
