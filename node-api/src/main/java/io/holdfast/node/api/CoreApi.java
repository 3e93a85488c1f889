package io.holdfast.node.api;

/** The core of {@link NodeApi}: status, configuration, jobs and data. */
public interface CoreApi
        extends StatusApi, ResourceApi, LifetimeApi, AlertApi, CertificateApi, JobApi, PieceApi, SiteApi, StorageApi {}
