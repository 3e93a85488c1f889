package io.holdfast.replication.state;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.holdfast.chunk.ChunkId;
import io.holdfast.chunk.LogPosition;
import io.holdfast.modeswitch.EpochChangeKind;
import io.holdfast.modeswitch.FailoverProfile;
import io.holdfast.replication.proto.cluster.v1.ChangeKind;
import io.holdfast.replication.proto.cluster.v1.Fork;
import io.holdfast.replication.proto.cluster.v1.Reply;
import io.holdfast.replication.proto.cluster.v1.Suspension;
import io.holdfast.replication.proto.cluster.v1.Text;
import io.holdfast.standard.CatalogRecord;
import io.holdfast.standard.Chunking;
import io.holdfast.standard.Endpoint;
import io.holdfast.standard.Epoch;
import io.holdfast.standard.FormatException;
import io.holdfast.standard.Identifier;
import io.holdfast.standard.Job;
import io.holdfast.standard.Mbr;
import io.holdfast.standard.NodeAddress;
import io.holdfast.standard.Resource;
import io.holdfast.standard.Site;
import io.holdfast.transport.wire.WireCodec;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Converts values to and from {@code cluster.proto}. Maps are written sorted, so equal values have equal bytes. {@link CommandEntryCodec},
 * {@link DivergenceCodec} and {@link StateCodec} build on these values.
 */
final class StateValueCodec {
    private StateValueCodec() {}

    static Optional<FailoverProfile.Requires> parseRequirement(String word) {
        return word.isEmpty() ? Optional.empty() : Optional.of(FailoverProfile.Requires.ofWord(word));
    }

    // Basic values

    static ByteString uuid(UUID id) {
        return WireCodec.bytes(id);
    }

    static UUID uuid(ByteString bytes) {
        if (bytes.size() != 16) {
            throw new FormatException("UUID", bytes.size() + " bytes", "16 bytes");
        }
        return WireCodec.uuid(bytes, "UUID");
    }

    static Optional<UUID> optionalUuid(ByteString bytes) {
        return bytes.isEmpty() ? Optional.empty() : Optional.of(uuid(bytes));
    }

    static Optional<Site> optionalSite(String word) {
        return word.isEmpty() ? Optional.empty() : Optional.of(Site.ofWord(word));
    }

    static String optionalSite(Optional<Site> site) {
        return site.map(Site::word).orElse("");
    }

    static ByteString optionalUuid(Optional<UUID> id) {
        return id.map(StateValueCodec::uuid).orElse(ByteString.EMPTY);
    }

    static List<UUID> uuids(List<ByteString> list) {
        return list.stream().map(StateValueCodec::uuid).toList();
    }

    static io.holdfast.replication.proto.cluster.v1.Endpoint endpoint(Endpoint e) {
        return io.holdfast.replication.proto.cluster.v1.Endpoint.newBuilder()
                .setHost(e.host())
                .setPort(e.port().orElse(0))
                .build();
    }

    static Endpoint endpoint(io.holdfast.replication.proto.cluster.v1.Endpoint p) {
        return new Endpoint(p.getHost(), p.getPort() == 0 ? OptionalInt.empty() : OptionalInt.of(p.getPort()));
    }

    static Epoch epoch(long encoded) {
        return encoded == 0 ? ClusterState.NO_EPOCH : Epoch.decode(encoded);
    }

    static long epoch(Epoch epoch) {
        return epoch.n() == 0 ? 0 : epoch.encoded();
    }

    private static List<Text> texts(Map<String, String> map) {
        List<Text> texts = new ArrayList<>(map.size());
        boolean sorted = map instanceof SortedMap<String, String> s && s.comparator() == null;
        (sorted ? map : new TreeMap<>(map))
                .forEach((k, v) ->
                        texts.add(Text.newBuilder().setKey(k).setValue(v).build()));
        return texts;
    }

    private static Map<String, String> texts(List<Text> texts) {
        Map<String, String> map = new TreeMap<>();
        // Interned, because every resource repeats the same few keys.
        texts.forEach(t -> map.put(t.getKey().intern(), t.getValue()));
        return map;
    }

    /** Returns the constant of this name, or throws a {@link FormatException}. */
    static <E extends Enum<E>> E constant(Class<E> type, String word, String what, String expected) {
        try {
            return Enum.valueOf(type, word);
        } catch (IllegalArgumentException e) {
            throw new FormatException(what, word, expected);
        }
    }

    static void requireVersion(String what, int found, int supported) {
        if (found != supported) {
            throw new UnknownVersionException(what, Integer.toString(found), Integer.toString(supported));
        }
    }

    static FormatException damagedError(String what, InvalidProtocolBufferException e) {
        return new FormatException(what, String.valueOf(e.getMessage()), "cluster.proto");
    }

    // Epoch changes

    static io.holdfast.replication.proto.cluster.v1.EpochChange epochChange(StateCommand.EpochChange c) {
        return io.holdfast.replication.proto.cluster.v1.EpochChange.newBuilder()
                .setEpoch(epoch(c.epoch()))
                .setLineage(uuid(c.lineage()))
                .setParentLineage(optionalUuid(c.parentLineage()))
                .setForkTerm(c.forkTerm())
                .setForkIndex(c.forkIndex())
                .setForkHash(c.forkHash())
                .setKind(
                        switch (c.kind()) {
                            case FIRST -> ChangeKind.CHANGE_KIND_FIRST;
                            case PLANNED -> ChangeKind.CHANGE_KIND_PLANNED;
                            case FORCED -> ChangeKind.CHANGE_KIND_FORCED;
                            case AUTOMATIC -> ChangeKind.CHANGE_KIND_AUTOMATIC;
                        })
                .setCoordinator(c.coordinator())
                .setReason(c.reason())
                .setOperator(c.operator())
                .setLastContactMicros(c.lastContactMicros())
                .build();
    }

    static StateCommand.EpochChange epochChange(io.holdfast.replication.proto.cluster.v1.EpochChange c) {
        return new StateCommand.EpochChange(
                epoch(c.getEpoch()),
                uuid(c.getLineage()),
                optionalUuid(c.getParentLineage()),
                c.getForkTerm(),
                c.getForkIndex(),
                c.getForkHash(),
                kind(c.getKind()),
                c.getCoordinator(),
                c.getReason(),
                c.getOperator(),
                c.getLastContactMicros());
    }

    private static EpochChangeKind kind(ChangeKind kind) {
        return switch (kind) {
            case CHANGE_KIND_FIRST -> EpochChangeKind.FIRST;
            case CHANGE_KIND_PLANNED -> EpochChangeKind.PLANNED;
            case CHANGE_KIND_FORCED -> EpochChangeKind.FORCED;
            case CHANGE_KIND_AUTOMATIC -> EpochChangeKind.AUTOMATIC;
            case CHANGE_KIND_UNSPECIFIED, UNRECOGNIZED ->
                throw new UnknownVersionException("a change of epoch", "1 with a kind added later", "1");
        };
    }

    // Values of the standard

    static io.holdfast.replication.proto.cluster.v1.Mbr mbr(Mbr mbr) {
        var b = io.holdfast.replication.proto.cluster.v1.Mbr.newBuilder()
                .setCluster(uuid(mbr.cluster()))
                .setName(mbr.name())
                .setProfile(mbr.profile())
                .setChanges(mbr.revision() - 1)
                .setLeaving(mbr.leaving().map(Site::word).orElse(""))
                .setResourceDb(mbr.resourceDb())
                .setDefaultCatalog(mbr.defaultCatalog())
                .setMethodRepository(mbr.methodRepository())
                .setEpoch(epoch(mbr.epoch()))
                .setLineage(uuid(mbr.lineage()))
                .setChunking(io.holdfast.replication.proto.cluster.v1.Chunking.newBuilder()
                        .setMin(mbr.chunking().minBytes())
                        .setAverage(mbr.chunking().averageBytes())
                        .setMax(mbr.chunking().maxBytes())
                        .setNormalization(mbr.chunking().normalization()));
        for (Map.Entry<Site, List<NodeAddress>> site : new TreeMap<>(mbr.sites()).entrySet()) {
            var s = b.addSitesBuilder().setSite(site.getKey().code());
            for (NodeAddress n : site.getValue()) {
                s.addNodesBuilder()
                        .setId(n.id())
                        .setHost(n.host())
                        .setRestPort(n.restPort())
                        .setRaftPort(n.raftPort())
                        .setSitePort(n.sitePort())
                        .addAllRoles(new TreeSet<>(n.roles()))
                        .addAllFormerHosts(n.formerHosts());
            }
        }
        return b.build();
    }

    static Mbr mbr(io.holdfast.replication.proto.cluster.v1.Mbr p) {
        Map<Site, List<NodeAddress>> sites = new EnumMap<>(Site.class);
        for (var site : p.getSitesList()) {
            sites.put(
                    Site.ofCode(site.getSite()),
                    site.getNodesList().stream()
                            .map(n -> new NodeAddress(
                                    n.getId(),
                                    n.getHost(),
                                    n.getRestPort(),
                                    n.getRaftPort(),
                                    n.getSitePort(),
                                    Set.copyOf(n.getRolesList()),
                                    n.getFormerHostsList()))
                            .toList());
        }
        var c = p.getChunking();
        return new Mbr(
                uuid(p.getCluster()),
                p.getName(),
                p.getProfile(),
                sites,
                p.getResourceDb(),
                p.getDefaultCatalog(),
                p.getMethodRepository(),
                epoch(p.getEpoch()),
                uuid(p.getLineage()),
                new Chunking(c.getMin(), c.getAverage(), c.getMax(), c.getNormalization()),
                p.getChanges() + 1,
                optionalSite(p.getLeaving()));
    }

    static io.holdfast.replication.proto.cluster.v1.Resource resource(Resource r) {
        StoredResourceType stored = StoredResourceType.of(r);
        var b = io.holdfast.replication.proto.cluster.v1.Resource.newBuilder()
                .setId(uuid(r.id()))
                .setDomain(r.domain())
                .setCategory(r.category())
                .setName(stored.name())
                .setType(stored.type().name())
                .addAllInfo(texts(r.info()))
                .addAllOptional(texts(r.optional()));
        r.catalog().ifPresent(b::setCatalog);
        return b.build();
    }

    static Resource resource(io.holdfast.replication.proto.cluster.v1.Resource p) {
        StoredResourceType read = new StoredResourceType(resourceType(p.getType()), p.getName()).migrated();
        return new Resource(
                uuid(p.getId()),
                p.getDomain(),
                p.getCategory(),
                read.name(),
                read.type(),
                texts(p.getInfoList()),
                p.hasCatalog() ? Optional.of(p.getCatalog()) : Optional.empty(),
                texts(p.getOptionalList()));
    }

    private static Resource.Type resourceType(String word) {
        for (Resource.Type type : Resource.Type.values()) {
            if (type.name().equals(word)) {
                return type;
            }
        }
        throw new UnknownVersionException("a resource of type " + word, "1", "the types of its own version");
    }

    static io.holdfast.replication.proto.cluster.v1.Job job(Job job) {
        var b = io.holdfast.replication.proto.cluster.v1.Job.newBuilder()
                .setId(uuid(job.id()))
                .setParent(optionalUuid(job.parent()));
        for (Job.Pair pair : job.pairs()) {
            b.addPairsBuilder().setInput(identifier(pair.input())).setOutput(identifier(pair.output()));
        }
        return b.build();
    }

    static Job job(io.holdfast.replication.proto.cluster.v1.Job p) {
        return new Job(
                uuid(p.getId()),
                optionalUuid(p.getParent()),
                p.getPairsList().stream()
                        .map(pair -> new Job.Pair(identifier(pair.getInput()), identifier(pair.getOutput())))
                        .toList());
    }

    private static io.holdfast.replication.proto.cluster.v1.Identifier identifier(Identifier id) {
        var b = io.holdfast.replication.proto.cluster.v1.Identifier.newBuilder()
                .setEndpoint(endpoint(id.endpoint()))
                .setMethod(id.method())
                .setLocation(id.location());
        for (Identifier.Param param : id.params()) {
            switch (param) {
                case Identifier.Param.Positional p -> b.addParamsBuilder().setValue(p.value());
                case Identifier.Param.KeyValue p ->
                    b.addParamsBuilder().setKey(p.key()).setValue(p.value());
            }
        }
        return b.build();
    }

    private static Identifier identifier(io.holdfast.replication.proto.cluster.v1.Identifier p) {
        List<Identifier.Param> params = new ArrayList<>();
        for (var q : p.getParamsList()) {
            params.add(
                    q.hasKey()
                            ? new Identifier.Param.KeyValue(q.getKey(), q.getValue())
                            : new Identifier.Param.Positional(q.getValue()));
        }
        return new Identifier(endpoint(p.getEndpoint()), p.getMethod(), params, p.getLocation());
    }

    static io.holdfast.replication.proto.cluster.v1.CatalogRecord row(CatalogRecord r) {
        return io.holdfast.replication.proto.cluster.v1.CatalogRecord.newBuilder()
                .setPiece(uuid(r.piece()))
                .setClient(uuid(r.client()))
                .setClientName(r.clientName())
                .setDataPiece(r.dataPiece())
                .setType(r.type())
                .setOwner(r.owner())
                .setLocation(r.location())
                .setBackupTimeMicros(r.backupTimeMicros())
                .setExpiryMicros(r.expiryMicros())
                .setSizeBytes(r.sizeBytes())
                .setOriginCatalog(r.originCatalog())
                .addAllOptional(texts(r.optional()))
                .build();
    }

    static CatalogRecord row(io.holdfast.replication.proto.cluster.v1.CatalogRecord p) {
        return new CatalogRecord(
                uuid(p.getPiece()),
                uuid(p.getClient()),
                p.getClientName(),
                p.getDataPiece(),
                p.getType(),
                p.getOwner(),
                p.getLocation(),
                p.getBackupTimeMicros(),
                p.getExpiryMicros(),
                p.getSizeBytes(),
                p.getOriginCatalog(),
                texts(p.getOptionalList()));
    }

    // Jobs

    static Optional<ChunkId> chunkId(ByteString bytes) {
        return bytes.isEmpty() ? Optional.empty() : Optional.of(ChunkId.of(bytes.toByteArray()));
    }

    static io.holdfast.replication.proto.cluster.v1.Totals totals(JobTotals t) {
        return io.holdfast.replication.proto.cluster.v1.Totals.newBuilder()
                .setFiles(t.files())
                .setFilesUnchanged(t.filesUnchanged())
                .setSourceBytes(t.sourceBytes())
                .setBytesRead(t.bytesRead())
                .setBytesNew(t.bytesNew())
                .setBytesStored(t.bytesStored())
                .setWarnings(t.warnings())
                .setAsideMillis(t.asideMillis())
                .build();
    }

    static JobTotals totals(io.holdfast.replication.proto.cluster.v1.Totals p) {
        return new JobTotals(
                p.getFiles(),
                p.getFilesUnchanged(),
                p.getSourceBytes(),
                p.getBytesRead(),
                p.getBytesNew(),
                p.getBytesStored(),
                p.getWarnings(),
                p.getAsideMillis());
    }

    static io.holdfast.replication.proto.cluster.v1.StorePosition position(StorePosition s) {
        return io.holdfast.replication.proto.cluster.v1.StorePosition.newBuilder()
                .setIncarnation(uuid(s.incarnation()))
                .setPack(s.position().pack())
                .setOffset(s.position().offset())
                .build();
    }

    static StorePosition position(io.holdfast.replication.proto.cluster.v1.StorePosition p) {
        return new StorePosition(uuid(p.getIncarnation()), new LogPosition(p.getPack(), p.getOffset()));
    }

    static io.holdfast.replication.proto.cluster.v1.JobState jobRecord(JobRecord j) {
        StoredEnd end = StoredEnd.of(j.state(), j.message(), j.reason());
        var b = io.holdfast.replication.proto.cluster.v1.JobState.newBuilder()
                .setJob(job(j.job()))
                .setKind(j.kind())
                .setClient(uuid(j.client()))
                .setLevel(j.level())
                .setEpoch(epoch(j.epoch()))
                .setOpenedMicros(j.openedMicros())
                .setState(j.state().name())
                .setEndedMicros(j.endedMicros())
                .setTotals(totals(j.totals()))
                .setMessage(end.message())
                .setReason(end.reason())
                .setProtectedMicros(j.protectedMicros())
                .setRecovered(j.recovered())
                .setExpiredMicros(j.expiredMicros())
                .setContinues(optionalUuid(j.continues()))
                .setContinuedBy(optionalUuid(j.continuedBy()));
        j.row().ifPresent(r -> b.setRow(row(r)));
        j.pieceHeader().ifPresent(h -> b.setPieceHeader(ByteString.copyFrom(h.bytes())));
        j.stored().ifPresent(s -> b.setStored(position(s)));
        return b.build();
    }

    static JobRecord jobRecord(io.holdfast.replication.proto.cluster.v1.JobState p) {
        JobState state = JobState.ofWord(p.getState());
        StoredEnd end = new StoredEnd(p.getMessage(), p.getReason());
        return new JobRecord(
                job(p.getJob()),
                p.getKind(),
                uuid(p.getClient()),
                p.getLevel(),
                epoch(p.getEpoch()),
                p.getOpenedMicros(),
                state,
                p.getEndedMicros(),
                p.hasRow() ? Optional.of(row(p.getRow())) : Optional.empty(),
                chunkId(p.getPieceHeader()),
                totals(p.getTotals()),
                end.readMessage(state),
                end.readReason(state),
                p.hasStored() ? Optional.of(position(p.getStored())) : Optional.empty(),
                p.getProtectedMicros(),
                p.getRecovered(),
                p.getExpiredMicros(),
                optionalUuid(p.getContinues()),
                optionalUuid(p.getContinuedBy()));
    }

    // Expiry

    static io.holdfast.replication.proto.cluster.v1.Expiring expiring(StateCommand.Expiring piece) {
        return io.holdfast.replication.proto.cluster.v1.Expiring.newBuilder()
                .setPiece(uuid(piece.piece()))
                .setHeader(ByteString.copyFrom(piece.header().bytes()))
                .setClient(uuid(piece.client()))
                .setJob(optionalUuid(piece.job()))
                .setReason(piece.reason())
                .build();
    }

    static StateCommand.Expiring expiring(io.holdfast.replication.proto.cluster.v1.Expiring piece) {
        return new StateCommand.Expiring(
                uuid(piece.getPiece()),
                ChunkId.of(piece.getHeader().toByteArray()),
                uuid(piece.getClient()),
                optionalUuid(piece.getJob()),
                piece.getReason());
    }

    // Forks and audit

    static FailoverBaseline baseline(Fork p) {
        PersistentMap<UUID, Optional<VersionedResource>> base = PersistentMap.empty();
        for (var b : p.getBaseList()) {
            base = base.with(
                    uuid(b.getId()),
                    b.hasResource()
                            ? Optional.of(new VersionedResource(resource(b.getResource()), b.getVersion()))
                            : Optional.empty());
        }
        return new FailoverBaseline(epoch(p.getEpoch()), base);
    }

    static io.holdfast.replication.proto.cluster.v1.AuditRecord audit(AuditRecord a) {
        return io.holdfast.replication.proto.cluster.v1.AuditRecord.newBuilder()
                .setTimeMicros(a.timeMicros())
                .setEpoch(epoch(a.epoch()))
                .setWho(a.who())
                .setWhat(a.what())
                .setSubject(a.subject())
                .build();
    }

    static AuditRecord audit(io.holdfast.replication.proto.cluster.v1.AuditRecord a) {
        return new AuditRecord(a.getTimeMicros(), epoch(a.getEpoch()), a.getWho(), a.getWhat(), a.getSubject());
    }

    // Replies

    static Reply reply(CommandReply reply) {
        var b = Reply.newBuilder();
        switch (reply) {
            case CommandReply.Done d -> b.getDoneBuilder().setVersion(d.version());
            case CommandReply.Refused r ->
                b.getRefusedBuilder()
                        .setCode(r.code().name())
                        .setMessage(r.message())
                        .setNext(r.next())
                        .setEpoch(epoch(r.epoch()));
        }
        return b.build();
    }

    static CommandReply reply(Reply p) {
        return switch (p.getOutcomeCase()) {
            case DONE -> new CommandReply.Done(p.getDone().getVersion());
            case REFUSED ->
                new CommandReply.Refused(
                        code(p.getRefused().getCode()),
                        p.getRefused().getMessage(),
                        p.getRefused().getNext(),
                        epoch(p.getRefused().getEpoch()));
            case OUTCOME_NOT_SET -> throw new FormatException("reply", p.toString(), "done or refused");
        };
    }

    private static CommandReply.Code code(String word) {
        return constant(CommandReply.Code.class, word, "refusal", "STALE_EPOCH, NAME_TAKEN, ...");
    }

    // Suspensions

    static List<Suspension> suspensions(Map<UUID, String> clients) {
        List<Suspension> list = new ArrayList<>();
        new TreeMap<>(clients)
                .forEach((id, why) -> list.add(Suspension.newBuilder()
                        .setClient(uuid(id))
                        .setReason(why)
                        .build()));
        return list;
    }
}
