# Brings one node to the wanted package and settings, and waits until it is ready. playbook.yml includes it.
- name: Install the package and the backups' keys
  ansible.builtin.import_tasks: package.yml

- name: Store the cluster secret
  ansible.builtin.copy:
    content: "{{ belfry_secret }}"
    dest: /etc/belfry/cluster.key
    force: false # a rotation is not undone
    owner: root
    group: belfry
    mode: "0640"
  no_log: true

- name: Write the settings
  ansible.builtin.blockinfile:
    path: /etc/belfry/belfry.conf
    validate: belfry serve --config %s --print-config
    block: |
      {% for name, value in (required | combine(optional, belfry_settings | default({}))).items() %}
      {{ name }} = {{ value }}
      {% endfor %}
      {% if belfry_zone is defined %}
      zone = {{ belfry_zone }}
      {% endif %}
  vars:
    required:
      listen: 0.0.0.0:8080
      peer-listen: 0.0.0.0:9080
      advertise: "{{ inventory_hostname }}:9080"
      join: "{{ groups.belfry | map('regex_replace', '$', ':9080') | join(',') }}"
      secret-file: /etc/belfry/cluster.key
    optional: >-
      {{ (backups if belfry_backup_dir is defined else {}) | combine(s3 if belfry_s3_credentials is defined else {}) }}
    backups:
      backup-dir: "{{ belfry_backup_dir | default('') }}"
      backup-key-file: /etc/belfry/backup.key
      backup-every-s: 86400
      backup-increment-s: 10
      backup-keep: 14
    s3:
      s3-credentials-file: /etc/belfry/s3-credentials
  register: settings

- name: Start the node
  ansible.builtin.systemd:
    name: belfry
    enabled: true
    state: "{{ 'restarted' if settings.changed or credentials.changed else 'started' }}"

# A large state takes long to check, and the node says that it does. This waits for up to twelve hours.
- name: Wait until the node has checked its data
  ansible.builtin.command: belfry status --data /var/lib/belfry
  register: start
  until: "'[-] start:' not in start.stdout"
  retries: 21600
  delay: 2
  changed_when: false
  failed_when: false

- name: Wait until the node is ready
  ansible.builtin.command: belfry status --data /var/lib/belfry
  register: status
  until: status.rc == 0
  retries: 150
  delay: 2
  changed_when: false
