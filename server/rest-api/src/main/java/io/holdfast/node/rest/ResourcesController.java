package io.holdfast.node.rest;

import io.holdfast.node.api.ApiException;
import io.holdfast.node.api.Caller;
import io.holdfast.node.api.ClientView;
import io.holdfast.node.api.ForecastView;
import io.holdfast.node.api.NodeApi;
import io.holdfast.node.api.Requests;
import io.holdfast.node.api.ResourceView;
import io.holdfast.node.api.Saved;
import io.holdfast.standard.Resource;
import io.micronaut.http.HttpRequest;
import io.micronaut.http.annotation.Body;
import io.micronaut.http.annotation.Controller;
import io.micronaut.http.annotation.Delete;
import io.micronaut.http.annotation.Get;
import io.micronaut.http.annotation.Post;
import io.micronaut.http.annotation.Put;
import io.micronaut.http.annotation.QueryValue;
import io.micronaut.scheduling.TaskExecutors;
import io.micronaut.scheduling.annotation.ExecuteOn;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The REST routes for the resource DB: clients, groups, schedules, policies, devices, catalogs, Replication rows. */
@Controller("/api/v1/resources")
@ExecuteOn(TaskExecutors.BLOCKING)
class ResourcesController {
    private final NodeApi api;

    ResourcesController(NodeApi api) {
        this.api = api;
    }

    /** Lists resources, sorted by type and name. */
    @AllowNodes("forwards reads to the leader")
    @Get
    List<ResourceView> list(HttpRequest<?> request, @QueryValue @Nullable String type) {
        return ControllerSupport.asCaller(request, () -> api.resources(type));
    }

    /** Writes a resource. Its version is that of the resource it replaces, or -1 to replace any version. */
    @AllowNodes("saves the report of its own rehearsal")
    @Put("/{id}")
    Saved<ResourceView> put(HttpRequest<?> request, String id, @Body ResourceView resource) {
        UUID named = ControllerSupport.parseUuid("resource", id);
        if (!named.equals(ControllerSupport.requireField("id", resource.id()))) {
            throw ApiException.usage(
                    "The path names resource " + named + " and the body " + resource.id() + ".", "Use one id in both.");
        }
        ControllerSupport.requireField("name", resource.name());
        ControllerSupport.requireField("type", resource.type());
        ControllerSupport.requireField("domain", resource.domain());
        ControllerSupport.requireField("category", resource.category());
        Caller caller = RestAuthFilter.caller(request);
        if (caller.isNode() && !isRehearsalReportOf(caller.id(), resource)) {
            throw new Forbidden(
                    " %s %s of node %s: on its own behalf it keeps the reports of its rehearsals alone."
                            .formatted(resource.type(), resource.name(), caller.id()),
                    "Let an operator sign it.");
        }
        return ControllerSupport.asCaller(request, () -> api.putResource(resource));
    }

    private static boolean isRehearsalReportOf(String node, ResourceView resource) {
        return resource.type().equals(Resource.Type.REHEARSAL.word())
                && resource.name().endsWith(" " + node);
    }

    /** Previews the impact of configuration changes. Changes nothing. */
    @Post("/forecast")
    ForecastView forecast(HttpRequest<?> request, @Body Requests.Changes changes) {
        return ControllerSupport.asCaller(request, () -> api.forecast(changes));
    }

    /** Applies configuration changes in order; none if one would be refused. */
    @Post("/changes")
    Saved<List<ResourceView>> change(HttpRequest<?> request, @Body Requests.Changes changes) {
        return ControllerSupport.asCaller(request, () -> api.change(changes));
    }

    /** Lists the clients with the times of their last and next backups. */
    @AllowNodes("forwards reads to the leader")
    @Get("/clients")
    List<ClientView> clients(HttpRequest<?> request) {
        return ControllerSupport.asCaller(request, api::clients);
    }

    /** Deletes a resource, and returns its id. Refused while other resources refer to it. */
    @Delete("/{id}")
    Saved<UUID> delete(HttpRequest<?> request, String id) {
        UUID named = ControllerSupport.parseUuid("resource", id);
        return ControllerSupport.asCaller(request, () -> api.deleteResource(named));
    }
}
