# Installs the package and the backups' keys on one host, for node.yml and restore.yml.
- name: Copy the package
  ansible.builtin.copy:
    src: "{{ belfry_package }}"
    dest: /var/cache/belfry.deb
    mode: "0644"

# An upgrade restarts the node. It comes first, since new settings may need the new release.
- name: Install the package
  ansible.builtin.apt:
    deb: /var/cache/belfry.deb

- name: Store the backup key
  ansible.builtin.copy:
    src: "{{ belfry_backup_key }}"
    dest: /etc/belfry/backup.key
    owner: root
    group: belfry
    mode: "0640"
  diff: false
  when: belfry_backup_key is defined

- name: Store the S3 credentials
  ansible.builtin.copy:
    src: "{{ belfry_s3_credentials }}"
    dest: /etc/belfry/s3-credentials
    owner: root
    group: belfry
    mode: "0640"
  diff: false
  when: belfry_s3_credentials is defined
  register: credentials
