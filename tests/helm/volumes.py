"""A pod's volumes as directories, with the owners and modes that the kubelet gives them."""
import base64
import os
import pathlib
import tempfile


class Volumes:
    def __init__(self, api, pod, directory):
        self.api, self.pod, self.contents = api, pod, {}
        self.prefix, self.group = f"/api/v1/namespaces/{pod['metadata']['namespace']}", pod["spec"]["securityContext"]["fsGroup"]
        self.paths = {}
        for volume in pod["spec"]["volumes"]:
            path = directory / volume["name"]
            if claim := volume.get("persistentVolumeClaim"):
                path = claim_directory(api, self.prefix, claim["claimName"])
            path.mkdir(parents=True, exist_ok=True)
            os.chown(path, 0, self.group)
            path.chmod(0o2775)
            self.paths[volume["name"]] = path
            if projected := volume.get("projected"):
                self.write(volume["name"], {name: data for source in projected["sources"] for name, data in self.read(source).items()},
                           projected["defaultMode"])
        self.refresh()

    def refresh(self):
        """A volume keeps its files if its source is deleted, as happens to the pods that are stopping during `helm uninstall`."""
        for volume in self.pod["spec"]["volumes"]:
            if source := volume.get("secret") or volume.get("configMap"):
                try:
                    self.write(volume["name"], self.read(volume), source["defaultMode"])
                except FileNotFoundError:
                    if volume["name"] not in self.contents:
                        raise

    def data(self, kind, name):
        if source := self.api.get(f"{self.prefix}/{kind}/{name}"):
            return source["data"]
        raise FileNotFoundError(f"{kind}/{name}")

    def secret(self, name):
        return {key: base64.b64decode(value) for key, value in self.data("secrets", name).items()}

    def read(self, volume):
        if source := volume.get("serviceAccountToken"):
            response = self.api.create(f"{self.prefix}/serviceaccounts/{self.pod['spec']['serviceAccountName']}/token", {"spec": {}})
            return {source["path"]: response["status"]["token"].encode()}
        if source := volume.get("downwardAPI"):
            return {item["path"]: pod_field(self.pod, item["fieldRef"]).encode() for item in source["items"]}
        if source := volume.get("secret"):
            files = self.secret(source["secretName"])
        else:
            source = volume["configMap"]
            files = {key: value.encode() for key, value in self.data("configmaps", source["name"]).items()}
        return {item["path"]: files[item["key"]] for item in source["items"]} if "items" in source else files

    def write(self, volume, files, mode):
        """Replace all files at once, by renaming the symbolic link ..data."""
        if self.contents.get(volume) == files:
            return
        path = self.paths[volume]
        version = pathlib.Path(tempfile.mkdtemp(prefix="..", dir=path))
        version.chmod(0o2755)
        for name, data in files.items():
            (version / name).write_bytes(data)
            (version / name).chmod(mode | 0o440)  # fsGroup makes every file readable by the group
            if not (path / name).is_symlink():
                (path / name).symlink_to(f"..data/{name}")
        (path / "..new").symlink_to(version.name)
        (path / "..new").rename(path / "..data")
        self.contents[volume] = files


def pod_field(pod, reference):
    return pod["metadata"][reference["fieldPath"].removeprefix("metadata.")]


def claim_directory(api, prefix, claim):
    volume = api.get(f"{prefix}/persistentvolumeclaims/{claim}")["spec"]["volumeName"]
    return pathlib.Path(api.get(f"/api/v1/persistentvolumes/{volume}")["spec"]["hostPath"]["path"])


def provision(api, directory):
    """Create a volume for each new claim."""
    for claim in api.get("/api/v1/persistentvolumeclaims")["items"]:
        meta, spec = claim["metadata"], claim["spec"]
        if "volumeName" not in spec and not api.get(f"/api/v1/persistentvolumes/{meta['uid']}"):
            api.create("/api/v1/persistentvolumes", {"metadata": {"name": meta["uid"]}, "spec": {
                "capacity": spec["resources"]["requests"], "accessModes": spec["accessModes"], "hostPath": {"path": str(directory / meta["uid"])},
                "claimRef": {key: meta[key] for key in ("namespace", "name", "uid")}}})
