package dev.tidemark.http;

import dev.tidemark.ingest.Ingest;
import dev.tidemark.read.Reads;
import dev.tidemark.retention.FoldRequests;

/** The parts that answer requests: those of a server, of one shard, or of all shards of a node. */
public record Backend(Ingest ingest, Reads reads, FoldRequests folds, Health health) {}
